package dev.rowan.it.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.sun.net.httpserver.HttpServer;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Launcher;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a profile that {@code aws login} has created, with made-up credentials. */
@Suite.Backup
final class AwsLoginIT {
  private static final String SESSION = "arn:aws:iam::000000000000:user/dummy";

  private static final String TOKEN =
      """
      {"accessToken": {"accessKeyId": "dummy-of-login", "secretAccessKey": "dummy", "sessionToken": "dummy",
                       "accountId": "000000000000", "expiresAt": "2999-01-01T00:00:00Z"},
       "tokenType": "aws_sigv4", "clientId": "dummy", "refreshToken": "dummy", "dpopKey": "dummy"}
      """;

  @TempDir Path directory;

  @Test
  void requestsAreSignedWithTheCachedCredentials() throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("config"),
            "[default]\nregion = us-east-1\nlogin_session = " + SESSION);
    Files.writeString(
        directory.resolve(Hashing.sha256().hashString(SESSION, UTF_8) + ".json"), TOKEN);
    List<String> signatures = new CopyOnWriteArrayList<>();
    HttpServer s3 =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    s3.createContext(
        "/",
        exchange -> {
          try (exchange) {
            signatures.add(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(403, -1);
          }
        });
    s3.start();
    try {
      String endpoint = "http://127.0.0.1:" + s3.getAddress().getPort();
      var rowan =
          new ProcessBuilder(
              Launcher.command(List.of(), List.of("backup", "list", "s3://backups/a")));
      rowan.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
      rowan
          .environment()
          .putAll(
              Map.of(
                  "AWS_EC2_METADATA_DISABLED",
                  "true",
                  "AWS_ENDPOINT_URL",
                  endpoint,
                  "AWS_CONFIG_FILE",
                  config.toString(),
                  "AWS_SHARED_CREDENTIALS_FILE",
                  "/dev/null",
                  "AWS_LOGIN_CACHE_DIRECTORY",
                  directory.toString(),
                  "ETCD_BACKUP_S3_ENDPOINT",
                  endpoint,
                  "ETCD_BACKUP_S3_PATH_STYLE",
                  "true"));

      String output = Exec.run(rowan, "").output();

      assertThat(signatures)
          .as(output)
          .isNotEmpty()
          .allMatch(each -> each.contains("dummy-of-login"));
    } finally {
      s3.stop(0);
    }
  }
}
