<configuration>
  <!-- For the embedded servers. Failsafe keeps the output in the test's report. -->
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level %logger{0}: %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="dev.rowan" level="WARN">
    <appender-ref ref="console"/>
  </logger>
  <root level="WARN"/>
</configuration>
