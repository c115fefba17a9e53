package dev.rowan.features.history;

import dev.rowan.features.history.kubernetes.Manifest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.ManifestEntry;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * A file of manifests that the caller reads in parts. Each document is rendered only after the
 * caller has read the preceding parts. Used by one thread at a time.
 */
public final class ManifestFile {
  /** The target size of a part, in characters. No more documents are added once it is reached. */
  private static final int PART_CHARS = 256 << 10;

  /**
   * The maximum number of characters sent as one part. At three bytes per character, such a part
   * fits within a client's default size limit.
   */
  private static final int UNSPLIT_CHARS_MAX = 1 << 20;

  /**
   * The maximum number of characters in a file. Even a small object can produce a long YAML
   * document.
   */
  private static final long CHARS_MAX = 512L << 20;

  private static final String SEPARATOR = "---\n";

  private final Iterator<Manifest> documents;
  private final DecodeLock decoding;
  private final LongConsumer memory;

  /** The rendered text, which the caller has read up to {@link #sent}. */
  private String pendingText = "";

  private int sent;

  /**
   * The entries that describe the objects in the rendered text. They are sent with the first part
   * of that text.
   */
  private final List<ManifestEntry> entries = new ArrayList<>();

  private long chars;
  private boolean ended;

  /**
   * Creates the file.
   *
   * @param memory receives the size of the pending text in bytes, and may reject the request
   */
  ManifestFile(Iterator<Manifest> documents, DecodeLock decoding, LongConsumer memory) {
    this.documents = documents;
    this.decoding = decoding;
    this.memory = memory;
  }

  /** Returns whether all parts have been read. */
  public boolean isComplete() {
    return ended && sent == pendingText.length();
  }

  /** Returns the next part, which may be empty. Only very long documents span several parts. */
  public HistoryManifestsResponse nextPart() {
    if (sent == pendingText.length()) {
      print();
    }
    int from = sent;
    sent = endOfPart();
    HistoryManifestsResponse part =
        HistoryManifestsResponse.newBuilder()
            .setYaml(pendingText.substring(from, sent))
            .addAllEntries(entries)
            .build();
    entries.clear();
    return part;
  }

  private void print() {
    pendingText = "";
    sent = 0;
    TimeLimit time = TimeLimit.of(DecodeLock.PAGE_TIME_MAX);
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
      throw HistoryRejection.tooLarge(
          "these manifests exceed "
              + (CHARS_MAX >> 20)
              + " MiB: request fewer objects by specifying a prefix, a namespace or both");
    }
    memory.accept((long) Character.BYTES * (text.length() + last.length()));
    pendingText = text + last;
  }

  /**
   * Returns the end offset of the next part, which is at a line break if possible, and never inside
   * a surrogate pair.
   */
  private int endOfPart() {
    int end = sent + PART_CHARS;
    if (end >= pendingText.length() || pendingText.length() <= UNSPLIT_CHARS_MAX) {
      return pendingText.length();
    }
    int line = pendingText.lastIndexOf('\n', end - 1) + 1;
    return line > sent ? line : Character.isLowSurrogate(pendingText.charAt(end)) ? end - 1 : end;
  }
}
