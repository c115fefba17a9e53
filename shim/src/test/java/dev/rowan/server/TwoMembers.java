package dev.rowan.server;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.features.quorum.forward.CommandRelay;
import dev.rowan.features.quorum.forward.PeerClient;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.raft.RaftException;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import dev.rowan.store.Store;
import dev.rowan.store.StoreInternals;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Two in-process instances that share one log, offer all of etcd's services, and forward commands
 * to each other. The test decides which instance is the leader.
 */
final class TwoMembers implements AutoCloseable {
  private final Path directory;
  private final List<String> flags;
  private final RevisionLog file;
  private final NotifyingLog sharedLog;
  private final Map<Long, Member> members = new HashMap<>();
  final Member one;
  final Member other;
  private long term = 1;

  TwoMembers(Path directory, String... flags) throws Exception {
    this.directory = directory;
    this.flags = List.of(flags);
    file = config().endpoint().open(true);
    sharedLog = new NotifyingLog(file);
    one = new Member("one");
    other = new Member("other");
    await().atMost(Duration.ofSeconds(30)).until(this::settled);
  }

  /**
   * Returns whether each instance has appended the batch that starts its term, and has seen the
   * other instance's batch.
   */
  private boolean settled() {
    return one.access.appends.get() >= 1
        && other.access.appends.get() >= 1
        && one.instance.view().position() == sharedLog.position()
        && other.instance.view().position() == sharedLog.position();
  }

  private ServerConfig config(String... more) throws UsageException {
    List<String> all = new ArrayList<>(List.of("--data-dir=" + directory, "--bcrypt-cost=4"));
    all.addAll(flags);
    all.addAll(List.of(more));
    return ((Invocation.Serve) CommandLine.parse(all, Map.of(), false)).config();
  }

  /** Notifies both members that the given member is the leader. */
  void lead(Member member) {
    term++;
    members.values().forEach(each -> each.relay.changed(term, member.id()));
  }

  @Override
  public void close() {
    for (Member member : members.values()) {
      member.access.release();
      member.close();
    }
    file.close();
  }

  /** How the simulated network treats a member's outgoing calls. */
  enum Delivery {
    CARRIES,
    /** Every call is lost, and the sender knows that the call wasn't delivered. */
    LOSES_CALLS,
    /** Every call is delivered, but its reply is lost. */
    LOSES_REPLIES,
    /** Every call is held back until {@link Member#releaseHeldCalls} is called. */
    HOLDS
  }

  final class Member implements PeerClient {
    final NotifyingLog.Access access = sharedLog.new Access();
    final Store instance;
    final CommandRelay relay;

    /** The number of calls that this member has made to the other one. */
    final AtomicInteger calls = new AtomicInteger();

    private final LinkedBlockingQueue<Runnable> held = new LinkedBlockingQueue<>();
    private final LocalChannel local;
    private final Duration requestTimeout;
    volatile Delivery delivery = Delivery.CARRIES;

    Member(String name) throws Exception {
      ServerConfig config = config("--name=" + name);
      requestTimeout = config.timing().requestTimeout();
      LocalStore opened = LocalStore.open(access.log(), config);
      instance = opened.store();
      local = opened.local();
      relay = new CommandRelay(id(), () -> ByteString.copyFromUtf8(name));
      members.put(id(), this);
    }

    /** Starts forwarding commands and accepting forwarded ones. */
    void serve() {
      serve(this);
    }

    void serve(PeerClient carrier) {
      relay.serve(StoreInternals.sequencer(instance), instance.identity(), carrier, requestTimeout);
    }

    long id() {
      return instance.identity().memberId();
    }

    Channel channel() {
      return local.channel();
    }

    Channel as(String token) {
      Metadata headers = new Metadata();
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
      return ClientInterceptors.intercept(
          local.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Override
    public CompletableFuture<ByteString> carry(long memberId, ByteString call, Duration atMost) {
      calls.incrementAndGet();
      CommandRelay to = Objects.requireNonNull(members.get(memberId)).relay;
      return switch (delivery) {
        case CARRIES -> to.call(id(), call);
        case LOSES_CALLS -> CompletableFuture.failedFuture(new RaftException.NotSent("never sent"));
        case LOSES_REPLIES ->
            to.call(id(), call)
                .thenCompose(reply -> CompletableFuture.failedFuture(new IOException("cut")));
        case HOLDS -> {
          CompletableFuture<ByteString> reply = new CompletableFuture<>();
          held.add(() -> {
            var _ =
                to.call(id(), call)
                    .whenComplete((bytes, thrown) -> {
                      if (thrown == null) {
                        reply.complete(bytes);
                      } else {
                        reply.completeExceptionally(thrown);
                      }
                    });
          });
          yield reply;
        }
      };
    }

    int heldCalls() {
      return held.size();
    }

    /** Delivers all held calls, and stops holding back new ones. */
    void releaseHeldCalls() {
      delivery = Delivery.CARRIES;
      List<Runnable> all = new ArrayList<>();
      held.drainTo(all);
      all.forEach(Runnable::run);
    }

    private void close() {
      local.close();
      instance.close();
    }
  }
}
