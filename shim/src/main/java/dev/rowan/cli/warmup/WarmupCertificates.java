package dev.rowan.cli.warmup;

import dev.rowan.base.etcd.StartException;
import dev.rowan.net.tls.SelfSignedCertificate;
import dev.rowan.net.tls.SelfSignedCertificate.KeyType;
import dev.rowan.net.tls.TlsConfig;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The certificate and key files for mutual TLS. One certificate has the key type that kubeadm uses,
 * and the other has the type that K3s uses.
 */
record WarmupCertificates(Path directory) {

  void generate() throws StartException, IOException {
    var settings = new TlsConfig.SelfSigned(1, List.of("127.0.0.1"));
    Files.createDirectories(directory);
    Files.createFile(trusted());
    for (KeyType type : KeyType.values()) {
      SelfSignedCertificate.createIfMissing(settings, type, certificate(type), key(type));
      Files.write(trusted(), Files.readAllBytes(certificate(type)), StandardOpenOption.APPEND);
    }
  }

  /**
   * Returns the TLS flags for a server.
   *
   * @param prefix {@code --} for the client port, or {@code --peer-} for the peer port
   */
  List<String> flags(String prefix, KeyType type) {
    return List.of(
        prefix + "cert-file=" + certificate(type),
        prefix + "key-file=" + key(type),
        prefix + "trusted-ca-file=" + trusted(),
        prefix + "client-cert-auth");
  }

  /** Returns client credentials for connecting to a server that uses the RSA certificate. */
  ChannelCredentials client(KeyType type) throws IOException {
    return TlsChannelCredentials.newBuilder()
        .trustManager(certificate(KeyType.RSA2048).toFile())
        .keyManager(certificate(type).toFile(), key(type).toFile())
        .build();
  }

  private Path trusted() {
    return directory.resolve("trusted.crt");
  }

  private Path certificate(KeyType type) {
    return directory.resolve(type + ".crt");
  }

  private Path key(KeyType type) {
    return directory.resolve(type + ".key");
  }
}
