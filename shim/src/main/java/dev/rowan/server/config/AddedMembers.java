package dev.rowan.server.config;

import dev.rowan.features.quorum.PeerUrl;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses the member list that {@code etcdctl member add} prints. The parser is lenient, because
 * names may be empty, be repeated or contain any character, and URLs may be unusable. A member that
 * hasn't started has an empty name. Only this member's name and the URLs matter, and the running
 * members validate the URLs.
 */
final class AddedMembers {
  private static final Pattern ENTRY = Pattern.compile("(?is)(.*?)=\\s*((?:https?|unixs?):.*)");

  private static final String STATE = "ETCD_INITIAL_CLUSTER_STATE";

  private static final List<String> PRINTED_VARIABLES =
      List.of("ETCD_NAME", "ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_ADVERTISE_PEER_URLS", STATE);

  private AddedMembers() {}

  /**
   * Returns the peer URLs by member name. The URLs of unnamed members are listed under the empty
   * name.
   *
   * @param name the name of this member
   * @param advertised this member's URLs, which distinguish it from another member with the same
   *     name; may be empty
   */
  static Map<String, List<PeerUrl>> urls(String list, String name, String advertised) {
    List<PeerUrl> own =
        Stream.of(advertised.split(",", -1))
            .map(PeerUrl::parseListed)
            .filter(Objects::nonNull)
            .toList();
    Map<String, List<PeerUrl>> urls = new TreeMap<>();
    String before = "";
    for (String part : list.split(",", -1)) {
      Matcher entry = ENTRY.matcher(part);
      if (!entry.matches()) {
        before += part + ",";
        continue;
      }
      // A name that contains commas was split into several parts, so join them again.
      String whole = ("," + before + entry.group(1)).strip();
      String last = entry.group(1).strip();
      before = "";
      PeerUrl url = PeerUrl.parseListed(entry.group(2));
      if (url != null) {
        boolean mine = last.equals(name.strip()) || whole.endsWith("," + name.stripTrailing());
        add(urls, mine ? name : last, url);
      }
    }
    List<PeerUrl> named = urls.get(name);
    if (named != null && !own.isEmpty() && named.containsAll(own)) {
      named.stream().filter(url -> !own.contains(url)).toList().forEach(url -> add(urls, "", url));
      named.retainAll(own);
    }
    return urls;
  }

  private static void add(Map<String, List<PeerUrl>> urls, String name, PeerUrl url) {
    List<PeerUrl> named = urls.computeIfAbsent(name, first -> new ArrayList<>());
    if (!named.contains(url)) {
      named.add(url);
    }
  }

  /**
   * Strips the quotes that etcdctl prints around the values of environment variables. {@code docker
   * --env-file} and {@code export $(...)} leave these quotes in place. ETCD_INITIAL_CLUSTER_STATE
   * reveals whether the values are quoted, because its valid values never contain quotes.
   */
  static Map<String, String> unquoted(Map<String, String> env) {
    if (!"\"existing\"".equals(env.get(STATE))) {
      return env;
    }
    Map<String, String> plain = new HashMap<>(env);
    for (String variable : PRINTED_VARIABLES) {
      plain.computeIfPresent(variable, (key, value) -> unquoted(value));
    }
    return plain;
  }

  private static String unquoted(String value) {
    boolean quoted = value.length() > 1 && value.startsWith("\"") && value.endsWith("\"");
    return quoted
        ? value.substring(1, value.length() - 1).replaceAll("\\\\([\"\\\\])", "$1")
        : value;
  }
}
