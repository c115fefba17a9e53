package dev.rowan.features.mirror.copy;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.proto.rowanpb.CopyGap;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.MirrorRows;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a newly copied mirror against the source, unless it has already been verified. The
 * process that made the copy normally verifies it, but may have exited first, or its comparison may
 * have failed. {@link #step} runs on the thread {@code rowan-follow-check}.
 */
public final class CopyCheck {
  /** The ID of the meta row which records that the last copy was verified against the source. */
  private static final ByteString VERIFIED = ByteString.copyFromUtf8("verified");

  /**
   * The meta row that marks the mirror as unverified. It is written along with each new copy of the
   * source.
   */
  static final MetaRow UNVERIFIED = new MetaRow(MirrorRows.BUCKET, VERIFIED, null);

  private final LocalCopy copy;
  private final Source source;
  private final MirrorTiming timing;

  /** The result of the comparison made during the initial copy, or null if there was none. */
  private final @Nullable String firstResult;

  /**
   * The gaps in the mirror's history at the last comparison. Each recopy adds a gap, so this list
   * identifies the copy that was compared. Each copy is compared only once, because a comparison
   * reads the whole source.
   */
  private @Nullable List<CopyGap> attempted;

  public CopyCheck(
      LocalCopy copy, Source source, MirrorTiming timing, @Nullable String firstResult) {
    this.copy = copy;
    this.source = source;
    this.timing = timing;
    this.firstResult = firstResult;
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    Map<ByteString, ByteString> rows = copy.mirrorStore.rows();
    List<CopyGap> gaps = MirrorRows.gaps(rows.get(MirrorRows.GAPS));
    boolean copied = ownership.getTakeovers() == 0 || !gaps.isEmpty();
    if (!MirrorRows.follows(ownership)
        || ownership.getIncomplete()
        || !copied
        || rows.containsKey(VERIFIED)
        || gaps.equals(attempted)) {
      return timing.compare();
    }
    SourceClient member = source.ready(ownership);
    if (member == null) {
      return timing.retry();
    }
    attempted = gaps;
    try {
      String result =
          firstResult != null && gaps.isEmpty() ? firstResult : Comparison.of(copy, member);
      copy.putMetaRow(VERIFIED, ByteString.copyFromUtf8(result));
    } catch (CommandException e) {
      if (BlockingCalls.await(copy.currentOwnership()).getTakeovers() == ownership.getTakeovers()) {
        throw new SourceLostException(String.valueOf(e.getMessage()));
      }
    }
    return timing.compare();
  }
}
