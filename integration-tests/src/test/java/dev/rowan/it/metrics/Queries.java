package dev.rowan.it.metrics;

import dev.rowan.it.Scrape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Extracts the metrics and labels that the dashboard, the alert rules and the operator
 * documentation refer to.
 */
final class Queries {
  private static final Path FILES = Path.of("../charts/rowan/files");

  /** The file that contains the alert rules. */
  static final Path RULES = FILES.resolve("rules.yaml");

  private static final Path TROUBLESHOOTING = Path.of("../docs/troubleshooting.md");
  private static final Path METRICS = Path.of("../docs/metrics.md");
  private static final Path ETCD_METRICS = Path.of("../docs/dev/etcd-metrics.md");

  /** The labels that Prometheus adds to every target that it scrapes. */
  private static final Set<String> TARGET_LABELS = Set.of("job", "instance");

  /** The metric that Prometheus itself generates for each target. */
  private static final String UP_METRIC = "up";

  private static final Set<String> OPERATORS = Set.of("and", "or", "unless", "bool", "offset");

  private static final Pattern GROUPING =
      Pattern.compile("\\b(?:by|without|on|ignoring|group_left|group_right)\\s*\\(([^)]*)\\)");
  private static final Pattern RANGE = Pattern.compile("\\[[^\\]]*\\]");
  private static final Pattern SELECTOR =
      Pattern.compile("(?<![\\w\"$])([a-zA-Z_:][\\w:]*+)(\\{[^}]*\\})?+(?!\\s*\\()");
  private static final Pattern MATCHER = Pattern.compile("(\\w+)\\s*(=~|!~|!=|=)\\s*\"([^\"]*)\"");
  private static final Pattern TEMPLATE = Pattern.compile("\\{\\{\\s*(?:\\$labels\\.)?(\\w+)");
  private static final Pattern VARIABLE = Pattern.compile("label_values\\((\\w+), (\\w+)\\)");
  private static final Pattern CODE =
      Pattern.compile("`((?:etcd|rowan|grpc|process|jvm|os)_[a-z0-9_]+)`");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  private Queries() {}

  /** A PromQL expression, and the text of the panel or alert that contains it. */
  private record Query(String expression, String surroundingText) {}

  private static List<Query> all() throws IOException {
    List<Query> all = new ArrayList<>();
    for (String file : List.of("dashboard.json", "rules.yaml")) {
      // The YAML parser reads both files, because JSON is valid YAML.
      String text = Files.readString(FILES.resolve(file));
      collect(new Load(LoadSettings.builder().build()).loadFromString(text), all);
    }
    return all;
  }

  private static void collect(Object node, List<Query> all) {
    if (node instanceof List<?> list) {
      list.forEach(each -> collect(each, all));
    } else if (node instanceof Map<?, ?> map) {
      if (map.get("expr") instanceof String expression) {
        all.add(new Query(expression, map.toString()));
      }
      if (map.get("definition") instanceof String definition) {
        Matcher variable = VARIABLE.matcher(definition);
        all.add(new Query(variable.replaceAll("sum by ($2) ($1)"), ""));
      }
      map.values().forEach(each -> collect(each, all));
    }
  }

  /**
   * Returns the expressions of the dashboard and the alerts, with Grafana's rate interval variable
   * replaced by a fixed duration.
   */
  static List<String> expressions() throws IOException {
    return all().stream().map(query -> query.expression.replace("$__rate_interval", "5m")).toList();
  }

  /**
   * Finds the series and labels that the dashboard or alerts query but the server doesn't export.
   * Returns each with the expression that uses it.
   */
  static Set<String> missing(Scrape scrape) throws IOException {
    Set<String> missing = new TreeSet<>();
    for (Query query : all()) {
      missing(query, scrape, missing);
    }
    return missing;
  }

  /** Returns whether the string starts with the name of a mirror-only metric (see --follow). */
  static boolean isMirrorMetric(String text) {
    return text.startsWith("rowan_follow_");
  }

  /**
   * Returns whether the string starts with the name of a quota metric for a key owner, such as a
   * prefix. These metrics exist only while the owner has a limit or its usage is growing.
   */
  static boolean isQuotaOwnerMetric(String text) {
    return text.matches("rowan_quota_(growth|seconds|refused|limit)_.*");
  }

  /**
   * Returns whether the metric is exported only by a mirror, for a key owner's quota, or for a TLS
   * certificate. {@link MetricsIT} checks such metrics on a separate server.
   */
  static boolean isConditional(String text) {
    return isMirrorMetric(text) || isQuotaOwnerMetric(text) || isCertificateMetric(text);
  }

  static boolean isCertificateMetric(String text) {
    return text.startsWith("rowan_certificate_");
  }

  /**
   * Returns the series and labels that are used in an expression or its surrounding text, but are
   * not exported.
   */
  static Set<String> missing(String expression, String surroundingText, Scrape scrape) {
    Set<String> missing = new TreeSet<>();
    missing(new Query(expression, surroundingText), scrape, missing);
    return missing;
  }

  private static void missing(Query query, Scrape scrape, Set<String> missing) {
    Set<String> used = new TreeSet<>();
    Matcher grouping = GROUPING.matcher(query.expression);
    while (grouping.find()) {
      for (String label : grouping.group(1).split(",", -1)) {
        used.add(label.strip());
      }
    }
    Matcher template = TEMPLATE.matcher(query.surroundingText);
    while (template.find()) {
      used.add(template.group(1));
    }
    used.removeAll(TARGET_LABELS);
    String plain = RANGE.matcher(grouping.replaceAll("")).replaceAll("");
    Matcher selector = SELECTOR.matcher(plain);
    boolean found = true;
    while (selector.find()) {
      if (!OPERATORS.contains(selector.group(1)) && !UP_METRIC.equals(selector.group(1))) {
        List<Map<String, String>> series = selected(selector, scrape);
        found &= !series.isEmpty();
        series.forEach(labels -> used.removeAll(labels.keySet()));
        if (series.isEmpty()) {
          missing.add(selector.group() + " in " + query.expression);
        }
      }
    }
    if (found) {
      used.forEach(label -> missing.add("label " + label + " in " + query.expression));
    }
  }

  /**
   * Returns the labels of each series that a selector matches, ignoring any matchers on the job and
   * instance labels.
   */
  private static List<Map<String, String>> selected(Matcher selector, Scrape scrape) {
    List<Map<String, String>> selected = new ArrayList<>();
    for (String series : scrape.series().keySet()) {
      String name = series.replaceFirst("\\{.*", "");
      if (name.equals(selector.group(1))) {
        Map<String, String> labels = labels(series);
        if (selector.group(2) == null || matches(selector.group(2), labels)) {
          selected.add(labels);
        }
      }
    }
    return selected;
  }

  private static Map<String, String> labels(String series) {
    Map<String, String> labels = new TreeMap<>();
    LABEL.matcher(series).results().forEach(label -> labels.put(label.group(1), label.group(2)));
    return labels;
  }

  private static boolean matches(String matchers, Map<String, String> labels) {
    return MATCHER
        .matcher(matchers)
        .results()
        .filter(matcher -> !TARGET_LABELS.contains(matcher.group(1)))
        .allMatch(matcher -> {
          String value = labels.get(matcher.group(1));
          String wanted = matcher.group(3);
          return value != null
              && switch (matcher.group(2)) {
                case "=" -> value.equals(wanted);
                case "!=" -> !value.equals(wanted);
                case "=~" -> value.matches(wanted);
                default -> !value.matches(wanted);
              };
        });
  }

  /**
   * Returns the metrics mentioned in the operator documentation, except those documented as
   * omitted.
   */
  static Set<String> named() throws IOException {
    String metrics =
        Files.readString(METRICS) + Files.readString(ETCD_METRICS).split("## Left out", 2)[0];
    Set<String> named = new TreeSet<>();
    CODE.matcher(Files.readString(TROUBLESHOOTING) + metrics)
        .results()
        .forEach(code -> named.add(code.group(1)));
    return named;
  }
}
