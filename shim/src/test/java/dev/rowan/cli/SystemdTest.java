package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux has systemd")
class SystemdTest {
  @TempDir Path directory;

  /** An abstract socket name starts with a zero byte, which systemd writes as @. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readinessNotificationIsSentToSystemd(boolean named) throws Exception {
    String path = directory.resolve("notify").toString();
    try (NotifySocket socket = new NotifySocket(named ? "\0" + path : path)) {
      Systemd.ready(named ? "@" + path : path);

      assertThat(socket.received()).isEqualTo("READY=1");
    }
  }
}
