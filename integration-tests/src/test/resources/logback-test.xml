<configuration>
  <!-- Tests that read the log add an appender of their own. -->
  <root level="WARN"/>
</configuration>
