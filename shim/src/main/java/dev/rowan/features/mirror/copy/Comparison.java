package dev.rowan.features.mirror.copy;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.store.request.Credentials;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Compares the mirror's keys with the source's keys. The comparison blocks the calling thread. */
public final class Comparison {
  /** The maximum number of attempts. A concurrent compaction can make an attempt fail. */
  private static final int ATTEMPTS_MAX = 3;

  /** The number of keys per page, the same as in kube-apiserver's lists. */
  private static final int PAGE_KEYS = 500;

  private final LocalCopy copy;
  private final SourceClient member;

  private Comparison(LocalCopy copy, SourceClient member) {
    this.copy = copy;
    this.member = member;
  }

  /**
   * Compares the two stores at the mirror's latest revision, and returns a description of the check
   * that was made.
   *
   * @throws CommandException if the stores differ
   */
  public static String of(LocalCopy copy, SourceClient member)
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
        if (!SourceClient.is(e, EtcdError.COMPACTED) || attempt == ATTEMPTS_MAX) {
          throw e;
        }
      }
    }
  }

  /**
   * Compares the hashes of the mirror and the source, and compares their keys if the hashes differ.
   * Equal hashes prove that all retained revisions match. Hashes can differ despite equal keys if
   * only one side has been compacted so far, or if the source was restored with --bump-revision.
   */
  private String at(long revision) throws CommandException, InterruptedException {
    if (revision > copy.compactRevision()) {
      var local = new CompletableFuture<HashKVResponse>();
      copy.store.hashKv(HashKVRequest.newBuilder().setRevision(revision).build(), into(local));
      int remote = member.etcd.hash(revision).getHash();
      if (remote == BlockingCalls.await(local).getHash()) {
        return "HashKV at revision %s is equal: %08x".formatted(revision, remote);
      }
    }
    return "all %s keys at revision %s are equal".formatted(compareKeys(revision), revision);
  }

  private long compareKeys(long revision) throws CommandException, InterruptedException {
    RangeRequest.Builder page =
        RangeRequest.newBuilder()
            .setKey(SourceClient.ALL)
            .setRangeEnd(SourceClient.ALL)
            .setRevision(revision)
            .setLimit(PAGE_KEYS)
            .setSerializable(true);
    for (long keys = 0; ; ) {
      RangeResponse local;
      RangeResponse remote;
      try {
        var read = new CompletableFuture<RangeResponse>();
        copy.store.range(page.build(), Credentials.SERVER, into(read));
        local = BlockingCalls.await(read);
        remote = member.etcd.range(page.build());
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED || page.getLimit() == 1) {
          throw e;
        }
        page.setLimit(page.getLimit() / 2);
        continue;
      }
      // Either page may be short, so only the keys that both have are compared now.
      int common = Math.min(local.getKvsCount(), remote.getKvsCount());
      if (local.getCount() != remote.getCount()
          || !local
              .getKvsList()
              .subList(0, common)
              .equals(remote.getKvsList().subList(0, common))) {
        throw new CommandException(
            "%s and Rowan have different keys at revision %s".formatted(member, revision));
      }
      keys += common;
      if (common == remote.getCount()) {
        return keys;
      }
      page.setKey(remote.getKvs(common - 1).getKey().concat(SourceClient.ALL));
    }
  }

  private static <R> StreamObserver<R> into(CompletableFuture<R> result) {
    return Replies.of(result::complete, result::completeExceptionally);
  }
}
