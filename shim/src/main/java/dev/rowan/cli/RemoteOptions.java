package dev.rowan.cli;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.client.LiveSource;
import dev.rowan.net.grpc.UnixSockets;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the flags and environment variables that etcdctl uses to locate its servers. */
final class RemoteOptions {

  static final List<CommandFlag> FLAGS =
      List.of(
          CommandFlag.ENDPOINTS,
          CommandFlag.CACERT,
          CommandFlag.CERT,
          CommandFlag.KEY,
          CommandFlag.USER,
          CommandFlag.PASSWORD);

  private static final String LOCAL = "http://127.0.0.1:2379";

  private final Arguments given;
  private final Map<String, String> env;

  private RemoteOptions(Arguments given, Map<String, String> env) {
    this.given = given;
    this.env = env;
  }

  /** Returns the specified servers, or the server on the local host if none are specified. */
  static List<LiveSource> servers(Arguments given, Map<String, String> env) throws UsageException {
    return new RemoteOptions(given, env).servers();
  }

  /**
   * Returns the flags that a follow-up command needs to reach the same servers. They never include
   * a password.
   */
  static List<String> flags(Arguments given) {
    return Stream.of(CommandFlag.ENDPOINTS, CommandFlag.CACERT, CommandFlag.CERT, CommandFlag.KEY)
        .filter(flag -> flag.isIn(given))
        .map(flag -> flag + "=" + flag.text(given))
        .toList();
  }

  private List<LiveSource> servers() throws UsageException {
    Path caCert = path(CommandFlag.CACERT);
    Path cert = path(CommandFlag.CERT);
    Path key = path(CommandFlag.KEY);
    if ((cert == null) != (key == null)) {
      throw new UsageException("--cert and --key must be used together");
    }
    String endpoints = text(CommandFlag.ENDPOINTS);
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

  /** Parses a server's URL. As in etcdctl, the scheme may be omitted. */
  private static URI url(String text, boolean secure) throws UsageException {
    if (UnixSockets.isUrl(text)) {
      return URI.create(text);
    }
    String whole = text.contains("://") ? text : (secure ? "https://" : "http://") + text;
    try {
      URI url = new URI(whole);
      String path = url.getPath();
      boolean http = List.of("http", "https").contains(url.getScheme());
      if (http && HostPort.find(url) != null && !whole.contains("@") && path.matches("/?")) {
        return url;
      }
    } catch (URISyntaxException e) {
      // A malformed URL is rejected below, just like a URL with a path.
    }
    throw new UsageException(
        "--endpoints must have the form http://127.0.0.1:2379 or unix:///path. To read a database,"
            + " use --endpoint");
  }

  /**
   * Returns the credentials as name:password, whether they were specified together or separately.
   */
  private @Nullable String user() throws UsageException {
    String user = text(CommandFlag.USER);
    String password = text(CommandFlag.PASSWORD);
    if (user == null && password != null) {
      throw new UsageException("--password needs --user");
    }
    if (user != null && password == null && !user.contains(":")) {
      throw new UsageException("--user needs a password: name:password, or --password");
    }
    return password == null ? user : user + ":" + password;
  }

  private @Nullable Path path(CommandFlag flag) throws UsageException {
    String text = text(flag);
    return text == null ? null : FlagValue.path(flag.toString(), text);
  }

  /**
   * Returns the value of a flag, or else of its environment variable. Returns null if the value is
   * missing or empty.
   */
  private @Nullable String text(CommandFlag flag) {
    FlagValue value = flag.value(given);
    String text = value == null ? env.get("ETCDCTL_" + flag.name()) : value.text();
    return text == null || text.isEmpty() ? null : text;
  }
}
