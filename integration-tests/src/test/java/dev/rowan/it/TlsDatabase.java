package dev.rowan.it;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.net.tls.Authority;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.List;

/**
 * A database that requires a client certificate, and the files that a client needs.
 *
 * @param endpoint the endpoint in kine's format, without the TLS files
 * @param root the CA certificate that issued the server's and the client's certificates
 * @param key the client's key in SEC1 format, which Go and cfssl write
 */
public record TlsDatabase(
    DatabaseServer server, String endpoint, Path root, Path certificate, Path key)
    implements AutoCloseable {

  /** The supported databases. */
  public enum Product {
    POSTGRES,
    MARIADB
  }

  /** Starts a database, and writes the client's files to the directory. */
  public static TlsDatabase start(Product product, Path directory) {
    Authority authority = new Authority();
    Path root = authority.writeRoot(directory);
    List<Path> pair = Authority.write(directory, "server", authority.serverNamed("shop_db"));
    X509Bundle user = authority.client("rowan");
    Path certificate = Authority.write(directory, "user", user).getFirst();
    Path key = Authority.writeSec1(directory, "user", user);
    return switch (product) {
      case POSTGRES -> {
        var server =
            PostgresServer.startWithTls(
                root, pair.getFirst(), pair.getLast(), "127.0.0.1,127.0.0.2");
        server.execute("CREATE USER shown CREATEDB");
        String endpoint = "postgres://shown@127.0.0.1:" + server.port() + "/shown";
        yield new TlsDatabase(server, endpoint, root, certificate, key);
      }
      case MARIADB -> {
        var server =
            MariaDbServer.start(
                "--ssl-ca=" + root, "--ssl-cert=" + pair.getFirst(), "--ssl-key=" + pair.getLast());
        server.execute("CREATE USER shown REQUIRE X509");
        server.execute("GRANT ALL ON shown.* TO shown");
        String endpoint = "mysql://shown@tcp(127.0.0.1:" + server.port() + ")/shown";
        yield new TlsDatabase(server, endpoint, root, certificate, key);
      }
    };
  }

  @Override
  public void close() {
    server.close();
  }
}
