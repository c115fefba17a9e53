package dev.rowan.cli;

import com.google.protobuf.ByteString;
import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The flags and variables by which etcdctl finds its servers. */
final class RemoteOptions {
  private static final String ENDPOINTS = "endpoints";
  private static final String CACERT = "cacert";
  private static final String CERT = "cert";
  private static final String KEY = "key";
  private static final String USER = "user";
  private static final String PASSWORD = "password";

  static final Set<String> FLAGS = Set.of(ENDPOINTS, CACERT, CERT, KEY, USER, PASSWORD);

  static final String HELP =
      """
      Rowan queries the server at http://127.0.0.1:2379, or:
        --endpoints <URL,...>
            URLs of the store's servers, of which one has to answer.
        --cacert <path>
            CA certificates that verify the servers. Default: Java's.
        --cert <path>, --key <path>
            Client certificate and key.
        --user <name:password>
            User of the servers. ETCDCTL_USER keeps it off the command line.
      The variables of etcdctl count too: ETCDCTL_ENDPOINTS, ETCDCTL_CACERT and so on.
      """;

  private static final String PREFIX = "ETCDCTL_";
  private static final String LOCAL = "http://127.0.0.1:2379";

  private final Arguments given;
  private final Map<String, String> env;

  private RemoteOptions(Arguments given, Map<String, String> env) {
    this.given = given;
    this.env = env;
  }

  /** The servers that are named, or the one on this machine. */
  static List<LiveSource> servers(Arguments given, Map<String, String> env) throws UsageException {
    return new RemoteOptions(given, env).servers();
  }

  /** The flags that a later command needs to reach the same servers. They hold no password. */
  static List<String> flags(Arguments given) {
    return Stream.of(ENDPOINTS, CACERT, CERT, KEY)
        .filter(given.flags()::containsKey)
        .map(flag -> "--" + flag + "=" + Objects.requireNonNull(given.flags().get(flag)).text())
        .toList();
  }

  private List<LiveSource> servers() throws UsageException {
    Path caCert = path(CACERT);
    Path cert = path(CERT);
    Path key = path(KEY);
    if ((cert == null) != (key == null)) {
      throw new UsageException("--cert and --key must be used together");
    }
    String endpoints = text(ENDPOINTS);
    boolean secure = caCert != null || cert != null;
    List<LiveSource> servers = new ArrayList<>();
    for (String endpoint : (endpoints == null ? LOCAL : endpoints).split(",", -1)) {
      URI url = url(endpoint.strip(), secure);
      if (secure && url.getScheme().equals("http")) {
        throw new UsageException("--cacert and --cert need https:// URLs in --endpoints");
      }
      servers.add(new LiveSource(url, caCert, cert, key, user(), ByteString.EMPTY));
    }
    return servers;
  }

  /** As for etcdctl, the scheme may be missing. */
  private static URI url(String text, boolean secure) throws UsageException {
    String whole = text.contains("://") ? text : (secure ? "https://" : "http://") + text;
    try {
      URI url = new URI(whole);
      String path = url.getPath();
      boolean http = List.of("http", "https").contains(url.getScheme());
      if (http && HostPort.find(url) != null && !whole.contains("@") && path.matches("/?")) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Rejected below, like a URL with a path.
    }
    throw new UsageException(
        "--endpoints must be like http://127.0.0.1:2379. To read a database, use --endpoint");
  }

  /** A user with a password, as one text or two. */
  private @Nullable String user() throws UsageException {
    String user = text(USER);
    String password = text(PASSWORD);
    if (user == null && password != null) {
      throw new UsageException("--password needs --user");
    }
    if (user != null && password == null && !user.contains(":")) {
      throw new UsageException("--user needs a password: name:password, or --password");
    }
    return password == null ? user : user + ":" + password;
  }

  private @Nullable Path path(String flag) throws UsageException {
    String text = text(flag);
    return text == null ? null : FlagValue.path("--" + flag, text);
  }

  /** A flag, or else its variable; null if both are missing or empty. */
  private @Nullable String text(String flag) {
    FlagValue value = given.flags().get(flag);
    String text = value == null ? env.get(PREFIX + flag.toUpperCase(Locale.ROOT)) : value.text();
    return text == null || text.isEmpty() ? null : text;
  }
}
