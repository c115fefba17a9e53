package dev.rowan.cli;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.snapshot.Export;
import dev.rowan.backup.snapshot.ProgressBar;
import dev.rowan.backup.snapshot.Restore;
import dev.rowan.backup.snapshot.RestoreReport;
import dev.rowan.backup.snapshot.RestoreSource;
import dev.rowan.backup.transfer.Copy;
import dev.rowan.backup.transfer.KineImport;
import dev.rowan.backup.transfer.LiveImport;
import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.cli.inspect.Inspection;
import dev.rowan.cli.inspect.Undelete;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.quorum.SeededMember;
import dev.rowan.quorum.StoppedStore;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a command line asks Rowan to do. */
public sealed interface Invocation {
  /** Work that ends with a text for the user. */
  non-sealed interface Job extends Invocation {
    /** Does the work, and returns the text. */
    String run(ProgressBar progress) throws CommandException;
  }

  /** Print a text and exit. */
  record Print(String text) implements Job {
    @Override
    public String run(ProgressBar progress) {
      return text;
    }
  }

  /** Restore a snapshot and exit. With a member, create a member of a new quorum. */
  record RestoreJob(RestoreSource from, Endpoint endpoint, @Nullable SeededMember member)
      implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      RestoreReport report =
          member == null
              ? Restore.restore(from, endpoint, progress)
              : Restore.restore(from, member, progress);
      return report.text("restored");
    }
  }

  /** Copy a store into another database and exit. With a moment, copy it as it was then. */
  record CopyJob(Endpoint from, Endpoint to, @Nullable Moment at) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      return Copy.copy(from, to, at, progress).text("copied") + memberNote(from, at);
    }
  }

  /** Import from a running etcd and exit. */
  record LiveImportJob(LiveSource from, Endpoint to) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      return LiveImport.read(from, to, progress).text();
    }
  }

  /** Import from kine's database and exit. */
  record KineImportJob(Endpoint from, Endpoint to) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      RestoreReport report = KineImport.read(from, to, progress);
      String note =
          KineImport.stillWrites(from, report)
              ? "WARNING: a kine still writes, and the import lacks that. Stop it on every server, delete the new store, and import again"
              : KineImport.BACKUPS;
      return report.text("imported") + note + "\n";
    }
  }

  /** Write a store to a snapshot file and exit. With a moment, write it as it was then. */
  record ExportJob(Endpoint from, Path file, @Nullable Moment at) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      Export.Report report = Export.write(from, file, at, progress);
      return "exported to %s: %d bytes, revision %d, %d keys\n"
              .formatted(file, report.bytes(), report.revision(), report.keys())
          + memberNote(from, at);
    }
  }

  /** Print what a store held, or what changed, and exit. */
  record Inspect(Inspection inspection) implements Invocation {}

  /** Put keys back, and exit. */
  record PutBack(Undelete.Request request) implements Invocation {}

  /** Serve a remote store's console on a local port; 0 picks a free one. */
  record ServeConsole(List<LiveSource> servers, int port) implements Invocation {}

  /** Ask a follower to move the ownership, and exit. */
  record Switch(List<LiveSource> servers, SwitchRequest request) implements Invocation {}

  /** Log the notes, then serve. */
  record Serve(ServerConfig config, List<Flags.Note> notes) implements Invocation {}

  private static String memberNote(Endpoint from, @Nullable Moment at) {
    return at == null && StoppedStore.isMember(from)
        ? "This is one member's copy, with all of its log. Writes that this member had not"
            + " received are missing.\n"
        : "";
  }
}
