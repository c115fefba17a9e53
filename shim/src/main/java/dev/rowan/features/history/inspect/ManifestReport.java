package dev.rowan.features.history.inspect;

import dev.rowan.features.history.kubernetes.Manifest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Summarizes a manifest file. The summary lists the omitted objects first, and then the objects
 * that are restored with changes, each with the reason. Not thread-safe.
 */
final class ManifestReport {
  private static final int LINE_CHARS = 100;

  private static final List<Fate> LISTED =
      List.of(Fate.UNREADABLE, Fate.LEFT_OUT, Fate.INCLUDED, Fate.UPDATED);

  /** The display names of the objects, grouped by outcome and then by explanation. */
  private final Map<Fate, Map<String, List<String>>> groups = new EnumMap<>(Fate.class);

  private final Map<Fate, Integer> counts = new EnumMap<>(Fate.class);
  private final Map<String, Integer> generatedKinds = new TreeMap<>();

  private boolean hasText;

  /** Whether a whole prefix was omitted, in which case the number of lost objects is unknown. */
  private boolean hasLostPrefix;

  void add(HistoryManifestsResponse part) {
    hasText |= !part.getYaml().isEmpty();
    part.getEntriesList().forEach(this::add);
  }

  private void add(ManifestEntry entry) {
    Fate fate = entry.getFate() == Fate.UNRECOGNIZED ? Fate.LEFT_OUT : entry.getFate();
    counts.merge(fate, 1, Integer::sum);
    if (fate == Fate.GENERATED) {
      if (!entry.getName().isEmpty()) {
        generatedKinds.merge(entry.getKind(), 1, Integer::sum);
      }
      return;
    }
    hasLostPrefix |= entry.getName().isEmpty() && entry.getKey().toStringUtf8().endsWith("/");
    Map<String, List<String>> byText = groups.computeIfAbsent(fate, _ -> new TreeMap<>());
    List<String> texts =
        entry.getReason().isEmpty()
            ? entry.getChangesList()
            : List.of("Left out, because " + entry.getReason() + ":");
    for (String text : texts) {
      byText.computeIfAbsent(text, _ -> new ArrayList<>()).add(Manifest.title(entry));
    }
  }

  /** Returns whether the file contains any document or comment. */
  boolean hasText() {
    return hasText;
  }

  void print(Consumer<String> notes) {
    for (Fate fate : LISTED) {
      groups
          .getOrDefault(fate, Map.of())
          .forEach((text, titles) -> notes.accept(VisibleText.of(text) + lines(titles)));
    }
    if (!generatedKinds.isEmpty()) {
      List<String> kinds = new ArrayList<>();
      generatedKinds.forEach((kind, count) -> kinds.add(count + " " + VisibleText.of(kind)));
      notes.accept("Kubernetes generates these automatically: " + String.join(", ", kinds));
    }
    if (hasText) {
      notes.accept(total());
    }
  }

  private String total() {
    int updated = count(Fate.UPDATED);
    int lost = count(Fate.LEFT_OUT) + count(Fate.UNREADABLE);
    return "objects in the manifests: "
        + (count(Fate.INCLUDED) + updated)
        + (updated == 0 ? "" : " (" + updated + " already recreated)")
        + ". Left out, apart from those that Kubernetes generates: "
        + lost
        + (hasLostPrefix ? ", where a whole prefix counts as one" : "");
  }

  private int count(Fate fate) {
    return counts.getOrDefault(fate, 0);
  }

  /**
   * Formats the display names of objects as indented lines, with as many names on each line as will
   * fit.
   */
  private static String lines(List<String> titles) {
    StringBuilder text = new StringBuilder();
    int lineStart = -LINE_CHARS;
    for (String title : titles.stream().sorted().map(VisibleText::of).toList()) {
      text.append(text.isEmpty() ? "" : ",");
      if (text.length() - lineStart + title.length() > LINE_CHARS) {
        lineStart = text.length();
        text.append("\n   ");
      }
      text.append(' ').append(title);
    }
    return text.toString();
  }
}
