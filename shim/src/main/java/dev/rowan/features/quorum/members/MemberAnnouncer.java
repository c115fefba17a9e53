package dev.rowan.features.quorum.members;

import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes this member's name and client URLs in the member list, after its first startup and
 * whenever they change. Runs on the timer thread and never blocks.
 */
final class MemberAnnouncer {
  private static final Duration PERIOD = Duration.ofMillis(200);

  private static final Logger log = LoggerFactory.getLogger(MemberAnnouncer.class);

  private final QuorumMembers.Options options;
  private final Membership membership;
  private final MemberRequests requests;
  private final ScheduledExecutorService timer;
  private final CompletableFuture<Void> published = new CompletableFuture<>();
  private boolean inProgress;

  MemberAnnouncer(
      QuorumMembers.Options options,
      Membership membership,
      MemberRequests requests,
      ScheduledExecutorService timer) {
    this.options = options;
    this.membership = membership;
    this.requests = requests;
    this.timer = timer;
  }

  void start(BiConsumer<Duration, Runnable> every) {
    timer.execute(this::check);
    every.accept(PERIOD, this::check);
  }

  /**
   * Returns a future that completes once the member list contains this member's name and client
   * URLs. Thread-safe.
   */
  CompletableFuture<Void> published() {
    return published;
  }

  private void check() {
    MemberList members = membership.view();
    Member known = members.initialized() ? members.member(options.memberId()) : null;
    List<String> urls = options.clientUrls().get();
    if (inProgress || known == null) {
      return;
    }
    if (isCurrent(known, urls)) {
      published.complete(null);
      return;
    }
    Member self =
        Member.newBuilder()
            .setId(options.memberId())
            .setName(options.name())
            .addAllClientUrls(urls)
            .build();
    inProgress = true;
    var _ =
        requests
            .request(
                MemberChange.newBuilder().setToken(MemberRequests.token()).setPublish(self).build())
            .whenComplete((all, thrown) -> timer.execute(() -> onPublishDone(thrown)));
  }

  private void onPublishDone(@Nullable Throwable thrown) {
    inProgress = false;
    if (thrown == null) {
      published.complete(null);
    } else {
      log.atDebug().setCause(thrown).log("this member's client URLs aren't published yet");
    }
  }

  private boolean isCurrent(Member known, List<String> urls) {
    return known.getName().equals(options.name()) && known.getClientUrlsList().equals(urls);
  }
}
