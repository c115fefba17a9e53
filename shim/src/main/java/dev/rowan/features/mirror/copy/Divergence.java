package dev.rowan.features.mirror.copy;

import com.google.protobuf.ByteString;
import dev.rowan.features.mirror.source.SourceLostException;
import org.jspecify.annotations.Nullable;

/**
 * Persistently records that the source has diverged from the mirror. The mirror may then have the
 * only copy of writes that the source has lost. Without this record, a compaction of the source
 * would hide the divergence, and the mirror would delete those writes when it reloads a snapshot.
 * The record is cleared if the source's events later prove to be consistent with the mirror.
 */
public final class Divergence {
  private final LocalCopy copy;

  Divergence(LocalCopy copy) {
    this.copy = copy;
  }

  /**
   * Wraps a step so that any divergence it detects is recorded before the exception stops the
   * server.
   */
  public Loop.Step recording(Loop.Step step) {
    return () -> {
      try {
        return step.run();
      } catch (SourceLostException e) {
        if (e.diverged) {
          copy.putMetaRow(id(), ByteString.copyFromUtf8(e.reason));
        }
        throw e;
      }
    };
  }

  /**
   * Throws {@link SourceLostException} if a divergence is recorded and the source's compact
   * revision is beyond the mirror's revision.
   */
  void check(long compactRevision) {
    ByteString reason = reason();
    if (reason != null && compactRevision > copy.revision()) {
      throw new SourceLostException(
          "an earlier check found that "
              + reason.toStringUtf8()
              + ". The source has been compacted since, so it cannot be compared again");
    }
  }

  boolean isRecorded() {
    return reason() != null;
  }

  /** Clears the recorded divergence. Blocks only if there is one. */
  void clear() throws InterruptedException {
    if (isRecorded()) {
      copy.putMetaRow(id(), null);
    }
  }

  private @Nullable ByteString reason() {
    return copy.mirrorStore.rows().get(id());
  }

  private ByteString id() {
    return ByteString.copyFromUtf8("diverged/" + copy.ownership().getTakeovers());
  }
}
