package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.Version;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import dev.rowan.proto.rowanpb.SnapshotScope;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The metadata that a restore needs from a snapshot file.
 *
 * @param compactRevision the compact revision, or -1 if the store was never compacted
 * @param scope the default instance unless the file was exported from part of a store
 */
record SnapshotHeader(long compactRevision, SnapshotScope scope) {
  private static final Pattern VERSION = Pattern.compile("(\\d{1,6})\\.(\\d{1,6})\\..*");

  /**
   * Reads the metadata, and checks that the file can be restored.
   *
   * @throws CommandException if the file was written by another program or by a newer version of
   *     etcd
   */
  static SnapshotHeader read(BoltReader file) throws IOException, CommandException {
    if (!file.has(EtcdBuckets.KEY) || !file.has(EtcdBuckets.META)) {
      throw new CommandException(
          "it is not an etcd store: the key bucket or the meta bucket is missing");
    }
    HeaderVisitor reading = new HeaderVisitor();
    file.forEach(EtcdBuckets.META, reading);
    return new SnapshotHeader(reading.compactRevision, reading.scope);
  }

  private static final class HeaderVisitor implements BoltReader.Visitor<CommandException> {
    private long compactRevision = -1;
    private SnapshotScope scope = SnapshotScope.getDefaultInstance();

    /**
     * Treats a scheduled compaction like a finished one, even if it hasn't deleted all its rows
     * yet.
     */
    @Override
    public void entry(ByteString key, ByteString value) throws DamagedException, CommandException {
      if (key.equals(EtcdBuckets.FINISHED_COMPACT) || key.equals(EtcdBuckets.SCHEDULED_COMPACT)) {
        compactRevision = Math.max(compactRevision, RevisionKey.parse(value).revision());
      } else if (key.equals(EtcdBuckets.STORAGE_VERSION)) {
        checkVersion(value.toStringUtf8());
      } else if (key.equals(EtcdBuckets.ROWAN_SCOPE)) {
        try {
          scope = SnapshotScope.parseFrom(value.toByteArray());
        } catch (InvalidProtocolBufferException e) {
          throw new DamagedException("it is damaged: the record of its prefix cannot be read");
        }
      }
    }

    private static void checkVersion(String version) throws CommandException {
      Matcher theirs = VERSION.matcher(version);
      Matcher ours = VERSION.matcher(Version.ETCD_STORAGE);
      if (!theirs.matches() || !ours.matches() || minor(theirs) > minor(ours)) {
        throw new CommandException(
            "it has storage version "
                + version
                + ", which may contain data that this version of Rowan does not support; "
                + "versions up to "
                + Version.ETCD_STORAGE
                + " can be restored");
      }
    }

    private static long minor(Matcher version) {
      return Long.parseLong(version.group(1)) * 1_000_000 + Long.parseLong(version.group(2));
    }
  }
}
