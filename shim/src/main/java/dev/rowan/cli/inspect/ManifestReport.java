package dev.rowan.cli.inspect;

import dev.rowan.base.kubernetes.Manifest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Sums up a file of manifests: each object that is left out or changed, and why. What needs
 * attention comes last, where a terminal still shows it. Not thread-safe.
 */
final class ManifestReport {
  private static final String COMMENT = "# ";
  private static final int LINE_CHARS = 100;

  /** From routine to loss. */
  private static final List<Fate> ORDER =
      List.of(Fate.GENERATED, Fate.UPDATED, Fate.INCLUDED, Fate.LEFT_OUT, Fate.UNREADABLE);

  /** The titles of objects, by their fate and its text. */
  private final Map<Fate, Map<String, List<String>>> groups = new EnumMap<>(Fate.class);

  private final Map<Fate, Integer> counts = new EnumMap<>(Fate.class);

  /** An older server sends no entries. Its comments say what it left out. */
  private final Set<String> comments = new LinkedHashSet<>();

  private boolean hasText;

  void add(HistoryManifestsResponse part) {
    hasText |= !part.getYaml().isEmpty();
    part.getEntriesList().forEach(this::add);
    if (counts.isEmpty()) {
      part.getYaml()
          .lines()
          .filter(line -> line.startsWith(COMMENT))
          .forEach(line -> comments.add(line.substring(COMMENT.length())));
    }
  }

  private void add(ManifestEntry entry) {
    Fate fate = ORDER.contains(entry.getFate()) ? entry.getFate() : Fate.LEFT_OUT;
    counts.merge(fate, 1, Integer::sum);
    Map<String, List<String>> byText = groups.computeIfAbsent(fate, _ -> new TreeMap<>());
    List<String> texts =
        entry.getReason().isEmpty()
            ? entry.getChangesList()
            : List.of("Left out, because " + entry.getReason() + ":");
    for (String text : texts) {
      byText.computeIfAbsent(text, _ -> new ArrayList<>()).add(Manifest.title(entry));
    }
  }

  /** Whether the file has a document or a comment. */
  boolean hasText() {
    return hasText;
  }

  void print(Consumer<String> notes) {
    if (counts.isEmpty()) {
      comments.forEach(comment -> notes.accept(VisibleText.of(comment)));
      return;
    }
    for (Fate fate : ORDER) {
      groups
          .getOrDefault(fate, Map.of())
          .forEach((text, titles) -> notes.accept(VisibleText.of(text) + lines(titles)));
    }
    if (counts.containsKey(Fate.UNREADABLE)) {
      notes.accept("to put such a key back as it was stored, run: rowan undelete KEY --write");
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
        + (updated == 0 ? "" : " (" + updated + " are back already)")
        + ". Left out, apart from those that Kubernetes generates: "
        + lost;
  }

  private int count(Fate fate) {
    return counts.getOrDefault(fate, 0);
  }

  /** Indented lines with as many titles as fit. */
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
