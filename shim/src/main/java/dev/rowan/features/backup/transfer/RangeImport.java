package dev.rowan.features.backup.transfer;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.RangePages;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.support.FileErrors;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Imports keys as of one revision, with their revisions, versions and leases. The new store is
 * compacted at that revision. The keys are buffered in a temporary file, because etcd returns them
 * in key order while the store requires revision order. Not thread-safe.
 */
public final class RangeImport {
  /** The location of a key in the temporary file. */
  private record BufferedKey(long modRevision, long position, int bytes) {}

  private final LiveEtcd etcd;
  private final TempFile temp;
  private final Progress progress;
  private final List<BufferedKey> buffered = new ArrayList<>();
  private final Map<Long, Long> leaseSeconds = new TreeMap<>();
  private long revision;

  private RangeImport(LiveEtcd etcd, TempFile temp, Progress progress) {
    this.etcd = etcd;
    this.temp = temp;
    this.progress = progress;
  }

  static Imported read(LiveEtcd etcd, ByteString prefix, Endpoint to, Progress progress)
      throws CommandException {
    try (TempFile temp = TempFile.open(TempFile.nearestExistingDirectory(to.spoolDirectory()), 0)) {
      RangeImport ranges = new RangeImport(etcd, temp, progress);
      ranges.collect(prefix);
      return new Imported(
          ranges.write(to),
          "the keys were imported as of revision "
              + ranges.revision
              + ", with their revisions; older revisions, users and roles were not imported");
    } catch (StatusRuntimeException e) {
      throw etcd.failed("reading keys", e);
    } catch (LogException e) {
      throw new CommandException(Restore.explain(e, to.toString()), e);
    } catch (IOException e) {
      throw new CommandException("writing keys to a temporary file: " + FileErrors.describe(e), e);
    }
  }

  private void collect(ByteString prefix) throws IOException {
    RangePages keys = new RangePages(etcd, prefix, true, progress);
    revision = keys.revision();
    for (KeyValue kv = keys.next(); kv != null; kv = keys.next()) {
      store(kv);
    }
  }

  private void store(KeyValue kv) throws IOException {
    byte[] bytes = kv.toByteArray();
    buffered.add(new BufferedKey(kv.getModRevision(), temp.channel().position(), bytes.length));
    temp.write(ByteBuffer.wrap(bytes));
    if (kv.getLease() != 0 && !leaseSeconds.containsKey(kv.getLease())) {
      // The lease may have expired since its keys were read.
      leaseSeconds.put(kv.getLease(), Math.max(1, etcd.grantedSeconds(kv.getLease())));
    }
  }

  private RestoreReport write(Endpoint to) throws LogException, IOException, CommandException {
    buffered.sort(
        Comparator.comparingLong(BufferedKey::modRevision)
            .thenComparingLong(BufferedKey::position));
    try (RestoreTarget target = RestoreTarget.open(to)) {
      long last = 0;
      int sub = 0;
      for (BufferedKey next : buffered) {
        sub = next.modRevision() == last ? sub + 1 : 0;
        last = next.modRevision();
        if (sub > RowId.SUB_MAX || last > RowId.REVISION_MAX) {
          throw new CommandException(
              "revision " + last + ", or the number of its keys, exceeds what Rowan supports");
        }
        target.add(row(RowId.of(last, sub), KeyValue.parseFrom(read(next))));
      }
      for (Map.Entry<Long, Long> lease : leaseSeconds.entrySet()) {
        target.add(
            new MetaRow(
                LeaseRows.BUCKET,
                LeaseRows.id(lease.getKey()),
                LeaseRows.blob(lease.getKey(), lease.getValue())));
      }
      return target.finish(revision, revision);
    }
  }

  private byte[] read(BufferedKey key) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(key.bytes());
    while (bytes.hasRemaining()) {
      if (temp.channel().read(bytes, key.position() + bytes.position()) < 0) {
        throw new IOException("the temporary file was truncated");
      }
    }
    return bytes.array();
  }

  /** Converts a key that a server has returned. */
  public static LogRow row(long id, KeyValue kv) {
    return new LogRow(
        id,
        kv.getKey(),
        kv.getValue(),
        kv.getCreateRevision(),
        // kine doesn't report versions, so a missing version defaults to 1.
        Math.max(1, kv.getVersion()),
        kv.getLease());
  }
}
