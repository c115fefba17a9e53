package dev.rowan.base.etcd;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks and normalizes peer URLs as etcd does (CL-3). */
public final class PeerUrls {
  /**
   * Matches a URL with a host and a port, but no path. The host may be empty, or an address in
   * brackets.
   */
  private static final Pattern HTTP =
      Pattern.compile(
          "(?i)https?://(?:[^/?#@\\s]*@)?(?:\\[[^\\[\\]\\s]+\\]|[^:\\[\\]/?#@\\s]*):[0-9]*(?:[?#].*)?");

  /** Captures the host and the port of a URL that has both. */
  private static final Pattern ADDRESS =
      Pattern.compile("(?i)https?://(?:[^/?#@]*@)?([^/?#@]+:[0-9]+)(?:[/?#].*)?");

  private static final Pattern UNIX = Pattern.compile("(?i)unixs?:[^\\p{Cntrl}]*");

  /**
   * Captures the path of a Unix socket, which is everything after the scheme and the optional two
   * slashes.
   */
  private static final Pattern SOCKET = Pattern.compile("(?i)unixs?:(?://)?+([^\\p{Cntrl}]+)");

  private PeerUrls() {}

  /**
   * Returns whether these are valid peer URLs for a member. There must be at least one, and each
   * must use the scheme http, https, unix or unixs.
   */
  public static boolean valid(List<String> urls) {
    return !urls.isEmpty() && urls.stream().allMatch(PeerUrls::valid);
  }

  private static boolean valid(String url) {
    String stripped = url.strip();
    return HTTP.matcher(stripped).matches() || UNIX.matcher(stripped).matches();
  }

  /**
   * Converts valid URLs to the form in which etcd stores them: trimmed, with a lower-case scheme,
   * and sorted.
   */
  public static List<String> normalized(List<String> urls) {
    return urls.stream().map(PeerUrls::normalized).sorted().toList();
  }

  private static String normalized(String url) {
    String stripped = url.strip();
    int scheme = stripped.indexOf(':');
    return stripped.substring(0, scheme).toLowerCase(Locale.ROOT) + stripped.substring(scheme);
  }

  /** Returns the host:port or unix://path of a URL, or null if it has neither (CL-5). */
  public static @Nullable String address(String url) {
    Matcher socket = SOCKET.matcher(url.strip());
    if (socket.matches()) {
      return "unix://" + socket.group(1);
    }
    Matcher matcher = ADDRESS.matcher(url.strip());
    return matcher.matches() ? matcher.group(1) : null;
  }
}
