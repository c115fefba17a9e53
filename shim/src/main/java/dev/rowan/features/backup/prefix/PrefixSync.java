package dev.rowan.features.backup.prefix;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.features.history.inspect.ServedHistory;
import dev.rowan.features.history.kubernetes.Shell;
import dev.rowan.net.client.LiveSource;
import dev.rowan.net.client.Pipeline;
import dev.rowan.net.client.RangePages;
import dev.rowan.support.Units;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@code sync} command, which makes the keys under a prefix of a running store equal to a
 * source. It is an ordinary client, and keeps no state between runs: each run compares everything
 * again, and writes what still differs. Not thread-safe.
 */
public final class PrefixSync {
  private final Request request;
  private final ServedHistory store;
  private final Consumer<String> out;
  private final Progress progress;

  /**
   * What to do.
   *
   * @param write null for a dry run
   */
  public record Request(
      List<LiveSource> servers,
      ByteString prefix,
      PrefixSource source,
      ByteString sourcePrefix,
      @Nullable Write write) {
    public Request {
      servers = List.copyOf(servers);
    }

    private boolean isOwnHistory() {
      return source instanceof PrefixSource.Server from
          && from.servers().equals(servers)
          && sourcePrefix.equals(prefix);
    }
  }

  /**
   * The precautions before writing.
   *
   * @param observe how long no client may have written under the prefix
   * @param undoDirectory where the prefix is saved first
   * @param serverFlags the flags with which another command reaches the store
   */
  public record Write(Duration observe, Path undoDirectory, List<String> serverFlags) {
    public Write {
      serverFlags = List.copyOf(serverFlags);
    }
  }

  private PrefixSync(
      Request request, ServedHistory store, Consumer<String> out, Progress progress) {
    this.request = request;
    this.store = store;
    this.out = out;
    this.progress = progress;
  }

  /** Runs the command, and prints its plan and its result. */
  public static void run(Request request, Consumer<String> out, Progress progress)
      throws CommandException {
    try (ServedHistory store = ServedHistory.open(request.servers)) {
      try {
        new PrefixSync(request, store, out, progress).run();
      } catch (StatusRuntimeException e) {
        throw store.server().failed("syncing", e);
      }
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    }
  }

  private void run() throws CommandException, LogException {
    Stopwatch observed = Stopwatch.createStarted();
    try (PrefixImage present =
            PrefixImage.load(
                request.prefix, image -> image.addCurrent(store.server(), progress.firstHalf()));
        OpenSource source = new OpenSource(request.source, progress.secondHalf());
        PrefixImage wanted = source.read(request.sourcePrefix)) {
      SyncPlan plan = plan(present, wanted);
      String same = source.isPast() ? " with --at " + wanted.revision() : "";
      Write write = request.write;
      if (plan.writes() == 0) {
        out.accept(present.name() + " already equals the source.\n");
      } else if (write == null) {
        out.accept(
            "Nothing was written. To write this, repeat the command%s and add --write.\n"
                .formatted(same));
      } else {
        awaitQuiet(present, write.observe.minus(observed.elapsed()));
        out.accept(
            "To undo the changes, even after a repeat:\n    %s\n".formatted(undo(present, write)));
        out.accept("If this is interrupted, repeat the command%s.\n".formatted(same));
        write(present, wanted, plan.writes());
        verify(wanted);
        out.accept(
            "Wrote %s, and verified that %s equals the source.\n"
                .formatted(Units.count(plan.writes(), "key"), present.name()));
      }
      if (write != null && source.hasChangedSince(wanted)) {
        out.accept(
            "WARNING: the source has changed since it was read. To move its latest state,"
                + " stop its clients and repeat the command.\n");
      }
    }
  }

  private SyncPlan plan(PrefixImage present, PrefixImage wanted)
      throws CommandException, LogException {
    SyncPlan plan = new SyncPlan(request.prefix, store.server().diagnose());
    KeyPair.forEach(request.prefix, present.rows().byKey(), wanted, plan);
    out.accept(
        "To make %s equal to the source's %s at its revision %s:\n%s%s"
            .formatted(
                present.name(), wanted.name(), wanted.revision(), plan.table(), wanted.omitted()));
    if (wanted.revision() > present.revision()) {
      out.accept(
          ("The source's revision is above this store's, which is %s. Restart this cluster's"
                  + " kubelets and controllers afterwards, or they will miss changes.\n")
              .formatted(present.revision()));
    }
    plan.checkFits();
    return plan;
  }

  private void awaitQuiet(PrefixImage present, Duration left)
      throws CommandException, LogException {
    if (left.isPositive()) {
      out.accept("Watching %s for writes by other clients.\n".formatted(present.name()));
      Uninterruptibles.sleepUninterruptibly(left);
    }
    KeyPair written = KeyPair.firstWritten(store.server(), present);
    if (written != null) {
      throw new CommandException(clientWrote(written).getMessage() + ". Nothing was written");
    }
  }

  static CommandException clientWrote(KeyPair pair) {
    return new CommandException(
        ("a client has just written %s. Stop this cluster's control plane, including every"
                + " kube-apiserver, and repeat the command")
            .formatted(pair.name()));
  }

  /**
   * Saves the present state, and returns the command that restores it. A history is no substitute,
   * because the sync's own changes can push that state out of it.
   */
  private String undo(PrefixImage present, Write write) throws CommandException, LogException {
    String prefix = request.prefix.toStringUtf8();
    List<String> words = new ArrayList<>();
    if (present.rows().count() == 0) {
      words.addAll(List.of("etcdctl", "del", "--prefix", prefix));
    } else {
      Path file = write.undoDirectory.resolve("rowan-undo-" + System.currentTimeMillis() + ".db");
      try {
        long _ = present.export(file);
      } catch (CommandException e) {
        throw new CommandException(
            "saving the present keys: %s. --undo-dir selects another directory. Nothing was written"
                .formatted(e.getMessage()),
            e);
      }
      words.addAll(
          List.of(
              "rowan", "sync", prefix, "--from=" + file.toAbsolutePath().normalize(), "--write"));
    }
    words.addAll(write.serverFlags);
    return Shell.line(words);
  }

  private void write(PrefixImage present, PrefixImage wanted, long writes)
      throws CommandException, LogException {
    long[] done = {0};
    try (Pipeline calls = new Pipeline()) {
      Runnable written = () -> progress.firstHalf().at(++done[0], writes);
      KeyPair.forEach(
          request.prefix,
          present.rows().byKey(),
          wanted,
          new SyncWrites(store.server(), wanted, request.isOwnHistory(), calls, written));
    }
  }

  private void verify(PrefixImage wanted) throws CommandException, LogException {
    RangePages keys = new RangePages(store.server(), request.prefix, true, progress.secondHalf());
    KeyPair different = KeyPair.first(keys, request.prefix, wanted, KeyPair::differs);
    if (different != null) {
      throw clientWrote(different);
    }
  }
}
