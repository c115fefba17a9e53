package dev.rowan.it.chart;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Simulates how Kubernetes sets up a workload's container: resolves its environment variables and
 * creates directories for its volumes.
 */
record Container(Rendered workload) {
  private static final Object[] POD = {"spec", "template", "spec"};

  private static Object[] path(Object... more) {
    return Stream.concat(Stream.of(POD), Stream.of(more)).toArray();
  }

  private static Object[] containerPath(Object... more) {
    return path(Stream.concat(Stream.of("containers", 0), Stream.of(more)).toArray());
  }

  /** Returns the container's arguments as rendered. */
  List<String> flags() {
    return workload.list(containerPath("args")).stream().map(Object::toString).toList();
  }

  /** Resolves a named container port to its number. */
  String port(String name) {
    return String.valueOf(
        Rendered.named(workload.list(containerPath("ports")), name).get("containerPort"));
  }

  /** Returns a field of a probe's HTTP request, such as its path or port. */
  String probe(String probe, String what) {
    return workload.text(containerPath(probe, "httpGet", what));
  }

  /**
   * Returns the container's environment variables.
   *
   * @param fields the pod's fields, keyed by field path
   * @param secret the value to use for every key of a Secret
   */
  Map<String, String> variables(Map<String, String> fields, String secret) {
    Map<String, String> variables = new LinkedHashMap<>();
    for (Object each : workload.list(containerPath("env"))) {
      Rendered variable = new Rendered(workload.text(), (Map<?, ?>) each);
      String value =
          variable
              .find("value")
              .map(Object::toString)
              .or(() ->
                  variable
                      .find("valueFrom", "fieldRef", "fieldPath")
                      .map(field -> Objects.requireNonNull(fields.get(field), field.toString())))
              .or(() -> variable.find("valueFrom", "configMapKeyRef", "key").map(Object::toString))
              .orElseGet(() -> {
                var _ = variable.text("valueFrom", "secretKeyRef", "key");
                return secret;
              });
      variables.put(variable.text("name"), value);
    }
    return variables;
  }

  /**
   * Creates a directory for each of the container's volumes, writes the files of Secret volumes,
   * and returns the directories keyed by mount path.
   *
   * @param secret the files that every Secret is assumed to contain
   */
  Map<String, Path> mounts(Path directory, Map<String, String> secret) throws IOException {
    List<Object> volumes = new ArrayList<>(workload.list(path("volumes")));
    workload
        .find("spec", "volumeClaimTemplates")
        .ifPresent(claims -> ((List<?>) claims).forEach(claim -> volumes.add(asVolume(claim))));
    Map<String, Path> mounts = new LinkedHashMap<>();
    for (Object each : workload.list(containerPath("volumeMounts"))) {
      Rendered mount = new Rendered(workload.text(), (Map<?, ?>) each);
      Rendered volume = new Rendered(workload.text(), Rendered.named(volumes, mount.text("name")));
      Path mounted = Files.createDirectories(directory.resolve(mount.text("name")));
      if (volume.find("secret").isPresent()) {
        var _ = volume.text("secret", "secretName");
        for (Map.Entry<String, String> item : items(volume, secret).entrySet()) {
          String content = Objects.requireNonNull(secret.get(item.getKey()), item.getKey());
          Files.writeString(mounted.resolve(item.getValue()), content);
        }
      }
      mounts.put(mount.text("mountPath"), mounted);
    }
    return mounts;
  }

  private static Map<String, Object> asVolume(Object claim) {
    Object metadata = Objects.requireNonNull(((Map<?, ?>) claim).get("metadata"));
    return Map.of("name", Objects.requireNonNull(((Map<?, ?>) metadata).get("name")));
  }

  /** Maps each Secret key that a volume exposes to the name of its file. */
  private static Map<String, String> items(Rendered volume, Map<String, String> secret) {
    Map<String, String> items = new LinkedHashMap<>();
    if (volume.find("secret", "items").isEmpty()) {
      secret.keySet().forEach(key -> items.put(key, key));
      return items;
    }
    for (Object each : volume.list("secret", "items")) {
      Rendered item = new Rendered(volume.text(), (Map<?, ?>) each);
      items.put(item.text("key"), item.text("path"));
    }
    return items;
  }
}
