package dev.rowan.features.backup.transfer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.harness.Suite;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Follow
class LiveImportTest {
  @Test
  void stalledDownloadIsAbortedWhenServerIsKnownToHaveFailed(@TempDir Path directory)
      throws Exception {
    try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        LiveEtcd etcd =
            LiveEtcd.connect(
                new LiveSource(
                    URI.create("http://127.0.0.1:" + silent.getLocalPort()),
                    null,
                    null,
                    null,
                    null,
                    ByteString.EMPTY));
        TempFile file = TempFile.open(directory, 0)) {
      assertThatThrownBy(() -> LiveImport.download(etcd, file, Progress.IGNORED, () -> true))
          .hasMessageContaining("received no data for 3 s");
    }
  }
}
