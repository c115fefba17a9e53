package dev.rowan.follow.copy;

import com.google.protobuf.ByteString;
import dev.rowan.follow.source.SourceLost;
import org.jspecify.annotations.Nullable;

/**
 * Remembers that the source has contradicted the copy, which may have the only record of lost
 * writes. After a compaction at the source, nothing would show that any more, and a new copy would
 * delete them. The note ends when the source's events continue the copy after all.
 */
public final class Divergence {
  private final LocalCopy copy;

  Divergence(LocalCopy copy) {
    this.copy = copy;
  }

  /** Makes a step store the note before its failure ends the server. */
  public Loop.Step notedBy(Loop.Step step) {
    return () -> {
      try {
        return step.run();
      } catch (SourceLost e) {
        if (e.diverged) {
          copy.note(id(), ByteString.copyFromUtf8(e.reason));
        }
        throw e;
      }
    };
  }

  /** Throws {@link SourceLost} if there is a note, and the source was compacted past the copy. */
  void check(long compactRevision) {
    ByteString reason = reason();
    if (reason != null && compactRevision > copy.revision()) {
      throw new SourceLost(
          "an earlier check found that "
              + reason.toStringUtf8()
              + ". The source has been compacted since, so it cannot be compared again");
    }
  }

  boolean isNoted() {
    return reason() != null;
  }

  /** Blocks if there is a note. */
  void clear() throws InterruptedException {
    if (isNoted()) {
      copy.note(id(), null);
    }
  }

  private @Nullable ByteString reason() {
    return copy.store.replica().rows().get(id());
  }

  private ByteString id() {
    return ByteString.copyFromUtf8("diverged/" + copy.ownership().getTakeovers());
  }
}
