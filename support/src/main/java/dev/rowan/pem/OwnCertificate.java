package dev.rowan.pem;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A key manager that presents a file's certificate chain unchanged, as etcd does. Java's key stores
 * aren't used because they reject a chain that is out of order, and send a chain only if the peer
 * lists its issuer as acceptable. Immutable.
 */
final class OwnCertificate extends X509ExtendedKeyManager {
  private static final String ALIAS = "key";

  private final PemFiles.KeyPair pair;

  OwnCertificate(PemFiles.KeyPair pair) {
    this.pair = pair;
  }

  /**
   * Returns this key manager's single alias if its key uses one of the given algorithms, or null
   * otherwise.
   */
  private @Nullable String alias(String... algorithms) {
    String own = pair.chain().getFirst().getPublicKey().getAlgorithm();
    return Arrays.asList(algorithms).contains(own) ? ALIAS : null;
  }

  @Override
  public String @Nullable [] getClientAliases(String algorithm, Principal[] issuers) {
    return alias(algorithm) == null ? null : new String[] {ALIAS};
  }

  @Override
  public String @Nullable [] getServerAliases(String algorithm, Principal[] issuers) {
    return getClientAliases(algorithm, issuers);
  }

  @Override
  public @Nullable String chooseClientAlias(String[] algorithms, Principal[] issuers, Socket s) {
    return alias(algorithms);
  }

  @Override
  public @Nullable String chooseServerAlias(String algorithm, Principal[] issuers, Socket s) {
    return alias(algorithm);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] algorithms, Principal[] issuers, SSLEngine engine) {
    return alias(algorithms);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String algorithm, Principal[] issuers, SSLEngine engine) {
    return alias(algorithm);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return pair.chain().toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return pair.key();
  }
}
