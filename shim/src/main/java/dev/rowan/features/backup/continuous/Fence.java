package dev.rowan.features.backup.continuous;

import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveNotes;
import dev.rowan.features.backup.archive.ArchiveTail;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.Store;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this store may write to the archive, and detects when a newer writer has replaced
 * it. Only the archive is fenced, not the stores: a store that is refused keeps serving clients,
 * and retries later. The methods of this class block.
 *
 * <p>A store may become the writer if it contains the last archived write ({@link ArchiveLineage})
 * and the previous writer has stopped ({@link WriterLiveness}). A store that was wrongly presumed
 * dead becomes the writer again if clients are writing to it and none has written to its
 * replacement.
 */
final class Fence {

  private final Store store;
  private final Archive archive;
  private final BackupConfig config;
  private final Heartbeat heartbeat;
  private final ArchiveLineage succession;
  private final WriterLiveness liveness;
  private final long fileId;
  private final boolean shared;

  /** The generation number that this process last tried to claim. */
  private long number;

  Fence(GenerationWriter.Shared shared, WriterRole role) {
    this.store = shared.store();
    this.archive = shared.archive();
    this.config = shared.config();
    this.heartbeat = shared.heartbeat();
    this.succession = new ArchiveLineage(store, archive, heartbeat.writer, role);
    this.liveness = new WriterLiveness(config, shared.clocks());
    this.fileId = role.fileId();
    this.shared = role.shared();
  }

  /**
   * An archive that this store may append to once the previous writer has stopped.
   *
   * @param inheritedRevision the revision in this store that corresponds to the archive's last
   *     write
   */
  record Offer(
      ArchiveTail end, ArchiveNotes notes, long inheritedRevision, WriterLiveness.Verdict writer) {}

  /**
   * Calls {@link ArchiveLineage#begin}, which must run at startup even if the bucket is
   * unavailable.
   */
  void begin() throws IOException, LogException {
    succession.begin();
  }

  /**
   * Examines the archive. Called only by the thread that claims generations.
   *
   * @throws ArchiveException if this store must not write to the archive
   */
  Offer examine() throws IOException, LogException {
    ArchiveTail end = ArchiveTail.read(archive);
    ArchiveNotes notes = ArchiveNotes.read(store.backup());
    Claim claim = archive.claimIfReadable(end.claimed());
    boolean own = claim == null ? heartbeat.isHolding() && end.claimed() <= number : isOwn(claim);
    if (!own) {
      heartbeat.setHolding(false);
    }
    checkReadable(end, notes.note());
    long inherited = succession.check(end, notes);
    if (own) {
      return new Offer(end, notes, inherited, WriterLiveness.Verdict.GONE);
    }
    long clusterId = notes.note().getClusterId();
    boolean replacedByIdle =
        claim != null && claim.getClusterId() != clusterId && succession.isAhead(end, notes);
    WriterLiveness.Verdict writer =
        replacedByIdle
            ? WriterLiveness.Verdict.GONE
            : liveness.checkWriter(
                archive, new WriterLiveness.Requester(clusterId, fileId, notes.note().getSilent()));
    if (writer == WriterLiveness.Verdict.ALIVE
        && shared
        && claim != null
        && claim.getClusterId() == clusterId) {
      // Throw a plain IOException, so that this instance retries within seconds and soon notices
      // when the other one stops. An ArchiveException would delay the retry by a minute.
      throw new IOException(
          "another instance of this store, or of a copy of it, is still writing to " + archive);
    }
    if (writer == WriterLiveness.Verdict.ALIVE) {
      throw new ArchiveException(
          "another store that runs writes to "
              + archive
              + ". Stop it, or give this store another --backup-url");
    }
    inherit(end, claim);
    return new Offer(end, notes, inherited, writer);
  }

  private void checkReadable(ArchiveTail end, ArchiveNote note) throws IOException {
    Generation last = end.last();
    if (last != null && last.unreadable() instanceof ArchiveException newerFormat) {
      throw newerFormat;
    }
    Ready ready =
        end.generations().reversed().stream()
            .map(Generation::ready)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    if (ready != null && !ready.getKey().isEmpty() && archive.keys().current().isEmpty()) {
      throw new ArchiveException(
          archive
              + " is encrypted: set --backup-key-file, or give this store another --backup-url");
    }
    if (end.highest() == 0
        && note.getUrl().equals(archive.toString())
        && !note.getMountPoint().equals(archive.bucket().mountPoint())
        && archive.bucket().list("").stream().noneMatch(entry -> entry.name().equals("claims/"))) {
      throw new ArchiveException(
          ("%s is empty, and its disk at %s is missing: mount it. To start a new archive "
                  + "instead, create a directory named claims in the archive")
              .formatted(archive, note.getMountPoint()));
    }
  }

  private void inherit(ArchiveTail end, @Nullable Claim claim) throws BucketException {
    long running = 0;
    for (Generation each : end.generations()) {
      Ready ready = each.ready();
      running = Math.max(running, ready == null ? 0 : ready.getRunningMs());
    }
    Pulse beat = archive.heartbeatIfReadable();
    // A heartbeat records the total uptime of all writers so far. Use that total only if it comes
    // from the latest writer. A replaced writer
    // may have kept counting after its successor copied the total.
    if (beat != null
        && claim != null
        && beat.getWriter() == Generation.writer(claim.getGeneration())) {
      running = Math.max(running, beat.getRunningMs());
    }
    heartbeat.inherit(Math.max(1, running));
    RestorePoint newest = end.newest();
    if (beat != null && !beat.getNewest().isEmpty()) {
      heartbeat.setNewest(beat.getNewest());
    } else if (newest != null) {
      heartbeat.setNewest(newest.name());
    }
  }

  /**
   * Claims the next generation of an archive whose previous writer has stopped, and returns the
   * generation's name. A failed attempt doesn't use up a number, so that an outdated offer
   * conflicts with the claim of a newer writer instead of superseding it.
   *
   * @param used the number of this process's latest generation, whose name must not be reused even
   *     if the bucket was emptied
   */
  String claim(Offer offer, long used) throws IOException {
    number = Math.max(used, offer.end.highest()) + 1;
    String generation = Generation.name(number, heartbeat.writer);
    Claim claim =
        Claim.newBuilder()
            .setGeneration(generation)
            .setClusterId(offer.notes.note().getClusterId())
            .setPulseMs(config.heartbeat().toMillis())
            .setPlace(fileId)
            .build();
    if (!archive.put(claim)) {
      throw new IOException("another process claimed generation " + number + " at the same time");
    }
    liveness.reset();
    heartbeat.claimed(number);
    succession.note(offer.end, offer.notes);
    return generation;
  }

  /**
   * Makes this process the archive's writer again after it has given up that role, unless another
   * process has become the writer since. This is needed because a leader may lose and regain its
   * leadership while taking a snapshot. May be called from any thread.
   */
  void resume() throws BucketException {
    if (heartbeat.hasYielded()) {
      Claim newest = newest(archive.claims());
      heartbeat.resume(newest != null && isOwn(newest));
    }
  }

  /**
   * Checks that this process's claim on a generation still exists, and that no other process has
   * started a later generation. May be called from any thread.
   *
   * @throws ArchiveException if nothing more may be written to the generation
   */
  void check(String generation) throws IOException {
    List<Long> claims = archive.claims();
    Claim newest = newest(claims);
    if (newest != null && !isOwn(newest) && claims.getLast() >= Generation.number(generation)) {
      heartbeat.setHolding(false);
      throw new ArchiveException(
          "another process has started generation " + newest.getGeneration() + " in " + archive);
    }
    if (!claims.contains(Generation.number(generation))) {
      throw new ArchiveException("generation " + generation + " was deleted from " + archive);
    }
  }

  private @Nullable Claim newest(List<Long> claims) throws BucketException {
    return claims.isEmpty() ? null : archive.claim(claims.getLast());
  }

  private boolean isOwn(Claim claim) {
    return Generation.writer(claim.getGeneration()) == heartbeat.writer;
  }
}
