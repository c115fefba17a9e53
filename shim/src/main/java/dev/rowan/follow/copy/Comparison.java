package dev.rowan.follow.copy;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.store.request.Credentials;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Compares the keys of the copy with those of the source. Blocks. */
public final class Comparison {
  /** Attempts at a comparison, each of which a compaction may spoil. */
  private static final int ATTEMPTS_MAX = 3;

  /** Keys in a page, as kube-apiserver lists them. */
  private static final int PAGE_KEYS = 500;

  private final LocalCopy copy;
  private final Member member;

  private Comparison(LocalCopy copy, Member member) {
    this.copy = copy;
    this.member = member;
  }

  /**
   * Compares both at the copy's newest revision, and says how.
   *
   * @throws CommandException if they differ
   */
  public static String of(LocalCopy copy, Member member)
      throws CommandException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      long revision = copy.revision();
      long sourceRevision = member.revision();
      if (sourceRevision < revision) {
        throw new CommandException(member.wentBackwards(sourceRevision, revision).reason);
      }
      try {
        return new Comparison(copy, member).at(revision);
      } catch (StatusRuntimeException e) {
        if (!Member.is(e, EtcdError.COMPACTED) || attempt == ATTEMPTS_MAX) {
          throw e;
        }
      }
    }
  }

  /**
   * Equal hashes prove all kept revisions. Hashes also differ for equal keys: after a compaction
   * that only one side has done yet, and if the source was restored with --bump-revision.
   */
  private String at(long revision) throws CommandException, InterruptedException {
    if (revision > copy.compactRevision()) {
      var here = new CompletableFuture<HashKVResponse>();
      copy.store.hashKv(HashKVRequest.newBuilder().setRevision(revision).build(), into(here));
      int there = member.etcd.hash(revision).getHash();
      if (there == Calls.await(here).getHash()) {
        return "HashKV at revision %d is equal: %08x".formatted(revision, there);
      }
    }
    return "all %d keys at revision %d are equal".formatted(compareKeys(revision), revision);
  }

  private long compareKeys(long revision) throws CommandException, InterruptedException {
    RangeRequest.Builder page =
        RangeRequest.newBuilder()
            .setKey(Member.ALL)
            .setRangeEnd(Member.ALL)
            .setRevision(revision)
            .setLimit(PAGE_KEYS)
            .setSerializable(true);
    for (long keys = 0; ; ) {
      var here = new CompletableFuture<RangeResponse>();
      copy.store.range(page.build(), Credentials.SERVER, into(here));
      RangeResponse there = member.etcd.range(page.build());
      if (!there.getKvsList().equals(Calls.await(here).getKvsList())
          || there.getMore() != Calls.await(here).getMore()) {
        throw new CommandException(
            "%s and Rowan have different keys at revision %d".formatted(member, revision));
      }
      keys += there.getKvsCount();
      if (!there.getMore()) {
        return keys;
      }
      page.setKey(there.getKvsList().getLast().getKey().concat(Member.ALL));
    }
  }

  private static <R> StreamObserver<R> into(CompletableFuture<R> result) {
    return Replies.of(result::complete, result::completeExceptionally);
  }
}
