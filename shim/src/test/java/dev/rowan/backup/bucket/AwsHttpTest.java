package dev.rowan.backup.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.net.tls.Authority;
import dev.rowan.pem.PemFiles;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

final class AwsHttpTest {
  private final Authority authority = new Authority();

  @TempDir Path directory;

  @Test
  void uploadOverTlsTimesOutIfTheServerStopsReading() throws Exception {
    var sockets = authority.clientContext(authority.server()).getServerSocketFactory();
    try (ServerSocket server = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        S3Client client = client(server.getLocalPort())) {
      server.setSoTimeout(30_000);
      RequestBody body = RequestBody.fromBytes(new byte[16 << 20]);

      var upload =
          CompletableFuture.runAsync(
              () -> client.putObject(each -> each.bucket("b").key("k"), body));

      try (Socket accepted = server.accept()) {
        assertThat(accepted.getInputStream().readNBytes(3)).asString().isEqualTo("PUT");
        assertThat(upload)
            .failsWithin(Duration.ofSeconds(30))
            .withThrowableThat()
            .withCauseInstanceOf(ApiCallAttemptTimeoutException.class);
      }
    }
  }

  private S3Client client(int port) throws Exception {
    return S3Client.builder()
        .region(Region.US_EAST_1)
        .endpointOverride(URI.create("https://127.0.0.1:" + port))
        .credentialsProvider(AnonymousCredentialsProvider.create())
        .httpClientBuilder(
            new AwsHttp.Builder(PemFiles.trustManager(authority.writeRoot(directory))))
        .overrideConfiguration(each ->
            each.apiCallAttemptTimeout(Duration.ofSeconds(8))
                .retryStrategy(AwsRetryStrategy.doNotRetry()))
        .build();
  }
}
