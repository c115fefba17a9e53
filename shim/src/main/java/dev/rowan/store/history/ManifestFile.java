package dev.rowan.store.history;

import dev.rowan.base.kubernetes.Manifest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.store.model.HistoryRejection;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * A file of manifests that is read in parts. Prints a document only after the caller has read the
 * parts before it. Used by one thread at a time.
 */
public final class ManifestFile {
  /** Characters after which a part takes no further document. */
  private static final int PART_CHARS = 256 << 10;

  /**
   * Most characters that are sent as one part. At three bytes each, they fit a client's default
   * limit.
   */
  private static final int WHOLE_CHARS_MAX = 1 << 20;

  /** Most characters of a file. A small object can have a long YAML. */
  private static final long CHARS_MAX = 512L << 20;

  private static final String SEPARATOR = "---\n";

  private final Iterator<Manifest> documents;
  private final Decoding decoding;
  private final LongConsumer memory;

  /** Printed text. The caller has read it up to {@link #sent}. */
  private String waiting = "";

  private int sent;

  /** Entries of the printed text. They go with its first part. */
  private final List<ManifestEntry> entries = new ArrayList<>();

  private long chars;
  private boolean ended;

  /**
   * Prepares the file.
   *
   * @param memory receives the size of the waiting text in bytes, and may reject the request
   */
  ManifestFile(Iterator<Manifest> documents, Decoding decoding, LongConsumer memory) {
    this.documents = documents;
    this.decoding = decoding;
    this.memory = memory;
  }

  /** Whether all parts are read. */
  public boolean isComplete() {
    return ended && sent == waiting.length();
  }

  /** The next part, which may be empty. Only a very long document spans several parts. */
  public HistoryManifestsResponse nextPart() {
    if (sent == waiting.length()) {
      print();
    }
    int from = sent;
    sent = endOfPart();
    HistoryManifestsResponse part =
        HistoryManifestsResponse.newBuilder()
            .setYaml(waiting.substring(from, sent))
            .addAllEntries(entries)
            .build();
    entries.clear();
    return part;
  }

  private void print() {
    waiting = "";
    sent = 0;
    TimeLimit time = TimeLimit.of(Decoding.PAGE_TIME_MAX);
    StringBuilder text = new StringBuilder();
    String last = "";
    long entryBytes = 0;
    do {
      text.append(last);
      Optional<Manifest> next =
          decoding.get(
              () -> documents.hasNext() ? Optional.of(documents.next()) : Optional.empty());
      ended = next.isEmpty();
      last = next.map(Manifest::yaml).orElse("");
      text.append(last.isEmpty() || chars == 0 ? "" : SEPARATOR);
      chars += last.length();
      ManifestEntry entry = next.map(Manifest::entry).orElse(null);
      if (entry != null) {
        entries.add(entry);
        entryBytes += entry.getSerializedSize();
      }
    } while (!ended && text.length() + last.length() + entryBytes < PART_CHARS && !time.over());
    if (chars > CHARS_MAX) {
      throw HistoryRejection.tooMuch(
          "these manifests have more than "
              + (CHARS_MAX >> 20)
              + " MiB: ask for fewer objects, by their prefix, their namespace or both");
    }
    memory.accept((long) Character.BYTES * (text.length() + last.length()));
    waiting = text + last;
  }

  /** Ends a part after a line if possible, and never within a character. */
  private int endOfPart() {
    int end = sent + PART_CHARS;
    if (end >= waiting.length() || waiting.length() <= WHOLE_CHARS_MAX) {
      return waiting.length();
    }
    int line = waiting.lastIndexOf('\n', end - 1) + 1;
    return line > sent ? line : Character.isLowSurrogate(waiting.charAt(end)) ? end - 1 : end;
  }
}
