package dev.rowan.store.history;

import java.util.Iterator;
import java.util.function.LongConsumer;

/**
 * A file of manifests in parts. It prints each document only when the parts before it are read.
 * Used by one thread at a time.
 */
public final class ManifestFile {
  /** Characters after which a part takes no further document. */
  private static final int PART_CHARS = 256 << 10;

  /** Characters of a text that is sent whole. At three bytes each, clients take it by default. */
  private static final int WHOLE_CHARS_MAX = 1 << 20;

  /** Characters of a file. Small objects can have a long YAML. */
  private static final long CHARS_MAX = 512L << 20;

  private static final String SEPARATOR = "---\n";

  private final Iterator<String> documents;
  private final Decoding decoding;
  private final LongConsumer memory;

  /** Text that is printed, and has been returned up to {@link #sent}. */
  private String waiting = "";

  private int sent;
  private long chars;
  private boolean ended;

  /**
   * Prepares the file.
   *
   * @param memory receives how many bytes the waiting text takes, and may reject the request
   */
  ManifestFile(Iterator<String> documents, Decoding decoding, LongConsumer memory) {
    this.documents = documents;
    this.decoding = decoding;
    this.memory = memory;
  }

  /** Whether all parts are read. */
  public boolean isComplete() {
    return ended && sent == waiting.length();
  }

  /** The next part, which may be empty. Only a very long document spans several parts. */
  public String nextPart() {
    if (sent == waiting.length()) {
      print();
    }
    int from = sent;
    sent = endOfPart();
    return waiting.substring(from, sent);
  }

  private void print() {
    waiting = "";
    sent = 0;
    TimeLimit time = TimeLimit.of(Decoding.PAGE_TIME_MAX);
    StringBuilder text = new StringBuilder();
    String last = "";
    do {
      text.append(last);
      last = decoding.get(() -> documents.hasNext() ? documents.next() : "");
      ended = last.isEmpty();
      text.append(ended || chars == 0 ? "" : SEPARATOR);
      chars += last.length();
    } while (!ended && text.length() + last.length() < PART_CHARS && !time.over());
    if (chars > CHARS_MAX) {
      throw HistoryRejection.tooMuch(
          "these manifests have more than "
              + (CHARS_MAX >> 20)
              + " MiB: ask for fewer objects, by their prefix, their namespace or both");
    }
    memory.accept((long) Character.BYTES * (text.length() + last.length()));
    waiting = text + last;
  }

  /** After a line if possible, and never within a character. */
  private int endOfPart() {
    int end = sent + PART_CHARS;
    if (end >= waiting.length() || waiting.length() <= WHOLE_CHARS_MAX) {
      return waiting.length();
    }
    int line = waiting.lastIndexOf('\n', end - 1) + 1;
    return line > sent ? line : Character.isLowSurrogate(waiting.charAt(end)) ? end - 1 : end;
  }
}
