package dev.rowan.it.tls;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Suite;
import dev.rowan.it.Launcher;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.raft.transport.Frame;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;

@Suite.Clients
final class RowanTlsTableIT extends TlsTableContract {
  RowanTlsTableIT() {
    super(true);
  }

  private List<String> rowan(String... arguments) {
    return Launcher.command(
        List.of("-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=" + hosts), List.of(arguments));
  }

  @Override
  List<String> server() {
    return rowan();
  }

  @Override
  List<String> client(String url) {
    return rowan("show", "k", "--endpoints=" + url, "--cacert=" + trusted);
  }

  /** Connects from within this process, using the same client as Rowan's commands. */
  @Override
  AutoCloseable connect(String url) throws Exception {
    LiveEtcd connection =
        LiveEtcd.connect(
            new LiveSource(URI.create(url), trusted, null, null, null, ByteString.EMPTY));
    Thread.ofVirtual().start(connection::isResponsive);
    return connection;
  }

  /** Returns the frame that asks a member for its identity. */
  @Override
  byte[] greeting() {
    int length = 1 + 2 * Long.BYTES;
    return ByteBuffer.allocate(Integer.BYTES + length)
        .putInt(length)
        .put(Frame.DISCOVER)
        .putLong(1)
        .putLong(Frame.MAGIC)
        .array();
  }
}
