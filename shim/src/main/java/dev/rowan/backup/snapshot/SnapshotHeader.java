package dev.rowan.backup.snapshot;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.bolt.BoltReader;
import dev.rowan.backup.snapshot.bolt.DamagedException;
import dev.rowan.base.etcd.Version;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings of a snapshot that a restore needs.
 *
 * @param compactRevision -1 if the store was never compacted
 */
record SnapshotHeader(long compactRevision) {
  private static final Pattern VERSION = Pattern.compile("(\\d{1,6})\\.(\\d{1,6})\\..*");

  /**
   * Reads the settings, and checks that the file can be restored.
   *
   * @throws CommandException if the file is of another program or of a newer etcd
   */
  static SnapshotHeader read(BoltReader file) throws IOException, CommandException {
    if (!file.has(EtcdBuckets.KEY) || !file.has(EtcdBuckets.META)) {
      throw new CommandException("it is not a store of etcd's: it has no bucket key, or no meta");
    }
    Reading reading = new Reading();
    file.forEach(EtcdBuckets.META, reading);
    return new SnapshotHeader(reading.compactRevision);
  }

  private static final class Reading implements BoltReader.Visitor<CommandException> {
    private long compactRevision = -1;

    /** A scheduled compaction counts too, even if it hasn't deleted everything yet. */
    @Override
    public void entry(ByteString key, ByteString value) throws DamagedException, CommandException {
      if (key.equals(EtcdBuckets.FINISHED_COMPACT) || key.equals(EtcdBuckets.SCHEDULED_COMPACT)) {
        compactRevision = Math.max(compactRevision, RevisionKey.parse(value).revision());
      } else if (key.equals(EtcdBuckets.STORAGE_VERSION)) {
        checkVersion(value.toStringUtf8());
      }
    }

    private static void checkVersion(String version) throws CommandException {
      Matcher theirs = VERSION.matcher(version);
      Matcher ours = VERSION.matcher(Version.ETCD_STORAGE);
      if (!theirs.matches() || !ours.matches() || minor(theirs) > minor(ours)) {
        throw new CommandException(
            "it has storage version "
                + version
                + ", which may hold what this Rowan doesn't know; versions up to "
                + Version.ETCD_STORAGE
                + " are restored");
      }
    }

    private static long minor(Matcher version) {
      return Long.parseLong(version.group(1)) * 1_000_000 + Long.parseLong(version.group(2));
    }
  }
}
