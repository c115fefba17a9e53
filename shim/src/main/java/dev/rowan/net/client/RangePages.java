package dev.rowan.net.client;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys under a prefix page by page, all at the first page's revision. Not thread-safe.
 */
public final class RangePages {
  private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[] {0});

  /** With the largest values that etcd accepts by default, a page is 150 MB. */
  private static final int PAGE_KEYS = 100;

  private static final int PAGE_KEYS_WITHOUT_VALUES = 2_000;

  private final LiveEtcd server;
  private final RangeRequest.Builder request;
  private final Progress progress;
  private final long count;
  private RangeResponse page;
  private int next;
  private long read;

  /** Reads the first page. This and {@link #next} throw gRPC's exception if a call fails. */
  public RangePages(LiveEtcd server, ByteString prefix, boolean values, Progress progress) {
    this.server = server;
    this.progress = progress;
    request =
        RangeRequest.newBuilder()
            .setKey(prefix.isEmpty() ? LOWEST_KEY : prefix)
            .setRangeEnd(KeyRange.endOf(prefix))
            .setKeysOnly(!values)
            .setLimit(values ? PAGE_KEYS : PAGE_KEYS_WITHOUT_VALUES);
    page = server.range(request.build());
    count = page.getCount();
    request.setRevision(page.getHeader().getRevision());
  }

  public long revision() {
    return request.getRevision();
  }

  /** Returns the next key, or null after the last one. */
  public @Nullable KeyValue next() {
    if (next > 0 && next == page.getKvsCount() && page.getMore()) {
      page =
          server.range(request.setKey(page.getKvs(next - 1).getKey().concat(LOWEST_KEY)).build());
      next = 0;
    }
    if (next == page.getKvsCount()) {
      return null;
    }
    progress.at(++read, count);
    return page.getKvs(next++);
  }
}
