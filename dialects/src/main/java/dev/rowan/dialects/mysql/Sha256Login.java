package dev.rowan.dialects.mysql;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.HostAddress;
import org.mariadb.jdbc.client.Context;
import org.mariadb.jdbc.client.ReadableByteBuf;
import org.mariadb.jdbc.client.socket.Reader;
import org.mariadb.jdbc.client.socket.Writer;
import org.mariadb.jdbc.plugin.AuthenticationPlugin;
import org.mariadb.jdbc.plugin.AuthenticationPluginFactory;
import org.mariadb.jdbc.plugin.authentication.standard.CachingSha2PasswordPlugin;
import org.mariadb.jdbc.util.constants.Capabilities;

/**
 * Implements MySQL's {@code sha256_password} authentication, which kine's driver supports but
 * MariaDB's driver doesn't. The password is sent over TLS, or otherwise encrypted with the server's
 * public key. The driver performs the encryption, and loads this class as a service provider.
 */
public final class Sha256Login implements AuthenticationPluginFactory {

  /** The byte that requests the server's public key. It is also the first byte of the response. */
  private static final byte KEY = 1;

  @Override
  public String type() {
    return "sha256_password";
  }

  @Override
  public AuthenticationPlugin initialize(
      @Nullable String password, byte[] seed, Configuration config, HostAddress host) {
    return new Exchange(password == null ? "" : password, seed, config);
  }

  private static final class Exchange implements AuthenticationPlugin {
    private final String password;
    private final byte[] seed;
    private final Configuration config;

    Exchange(String password, byte[] seed, Configuration config) {
      this.password = password;
      this.seed = seed;
      this.config = config;
    }

    @Override
    public ReadableByteBuf process(Writer out, Reader in, Context context, boolean unverified)
        throws IOException, SQLException {
      if (unverified) {
        throw new SQLException("the server's certificate must be verified for sha256_password");
      }
      if (password.isEmpty() || context.hasClientCapability(Capabilities.SSL)) {
        return send((password + '\0').getBytes(StandardCharsets.UTF_8), out, in);
      }
      return send(CachingSha2PasswordPlugin.encrypt(key(out, in), password, seed), out, in);
    }

    private PublicKey key(Writer out, Reader in) throws IOException, SQLException {
      String own = config.serverRsaPublicKeyFile();
      if (own != null) {
        return CachingSha2PasswordPlugin.readPublicKeyFromFile(own);
      }
      if (!config.allowPublicKeyRetrieval()) {
        throw new SQLException("RSA public key is not available");
      }
      ReadableByteBuf answer = send(new byte[] {KEY}, out, in);
      if (answer.readByte() != KEY) {
        throw new SQLException("the server has no public key for sha256_password; use TLS");
      }
      byte[] key = new byte[answer.readableBytes()];
      answer.readBytes(key);
      return CachingSha2PasswordPlugin.generatePublicKey(key);
    }

    private static ReadableByteBuf send(byte[] packet, Writer out, Reader in) throws IOException {
      out.writeBytes(packet);
      out.flush();
      return in.readReusablePacket();
    }
  }
}
