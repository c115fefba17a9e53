<configuration>
  <appender name="lines" class="ch.qos.logback.core.read.ListAppender"/>
  <root level="INFO">
    <appender-ref ref="lines"/>
  </root>
</configuration>
