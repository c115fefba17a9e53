package dev.rowan.features.quorum.forward;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.rowanpb.Answer;
import dev.rowan.proto.rowanpb.Call;
import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.CommandQueue;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes forwarded commands while this member is the leader. Thread-safe and non-blocking. The
 * replies are built on the sequencer's thread.
 */
final class CommandReceiver {
  private static final Logger log = LoggerFactory.getLogger(CommandReceiver.class);

  private final CommandQueue sequencer;
  private final Duration timeout;

  /** The calls that have no reply yet. */
  private final Set<Answers> inProgress = ConcurrentHashMap.newKeySet();

  /**
   * Creates a receiver that submits commands to the given sequencer.
   *
   * @param timeout the maximum duration of a request. The sender may set a shorter one
   */
  CommandReceiver(CommandQueue sequencer, Duration timeout) {
    this.sequencer = sequencer;
    this.timeout = timeout;
  }

  /**
   * Executes a {@link Call}. The future completes with the {@link Reply} once all of the call's
   * commands have a response.
   */
  CompletableFuture<ByteString> answer(ByteString bytes) {
    Call call;
    try {
      call = Call.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return CompletableFuture.failedFuture(e);
    }
    Answers answers = new Answers(call.getCommandsCount());
    inProgress.add(answers);
    var _ = answers.reply.whenComplete((reply, thrown) -> inProgress.remove(answers));
    for (int i = 0; i < call.getCommandsCount(); i++) {
      submit(call.getCommands(i), answers, i);
    }
    return answers.reply;
  }

  /** Returns a future that completes once all calls currently in progress have a reply. */
  CompletableFuture<Void> whenDrained() {
    return CompletableFuture.allOf(
        inProgress.stream().map(answers -> answers.reply).toArray(CompletableFuture<?>[]::new));
  }

  private void submit(dev.rowan.proto.rowanpb.Command from, Answers answers, int index) {
    try {
      long millis = Math.min(from.getMillisLeft(), timeout.toMillis());
      submit(
          CommandCodec.decode(from),
          CommandCodec.caller(from),
          Duration.ofMillis(millis),
          answers,
          index);
    } catch (IllegalStateException | IllegalArgumentException e) {
      log.atError().setCause(e).log("a request from another member could not be read");
      answers.put(index, EtcdError.INTERNAL.exception());
    }
  }

  private <R> void submit(
      Command<R> command, Caller caller, Duration atMost, Answers answers, int index) {
    sequencer.submitLocally(
        command,
        caller,
        Replies.of(response -> answers.put(index, response), error -> answers.put(index, error)),
        atMost);
  }

  /**
   * Encodes a command's outcome. If encoding fails, returns an internal error instead, so that the
   * responses to the call's other commands can still be sent.
   */
  private static Answer encoded(Object outcome) {
    try {
      return ResponseCodec.encode(outcome);
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("cannot encode a response to another member");
      return ResponseCodec.encode(EtcdError.INTERNAL.exception());
    }
  }

  /** Collects the responses to the commands of one call. */
  private final class Answers {
    private final CompletableFuture<ByteString> reply = new CompletableFuture<>();
    private final Answer[] answers;
    private final AtomicInteger missing;

    Answers(int commands) {
      answers = new Answer[commands];
      missing = new AtomicInteger(commands);
    }

    void put(int index, Object outcome) {
      answers[index] = encoded(outcome);
      if (missing.decrementAndGet() == 0) {
        Reply.Builder all = Reply.newBuilder().setPosition(sequencer.head().position());
        for (Answer answer : answers) {
          all.addAnswers(answer);
        }
        reply.complete(all.build().toByteString());
      }
    }
  }
}
