package dev.rowan.cli;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.ProgressBar;
import dev.rowan.cli.status.StatusCommand;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.prefix.PrefixSync;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.transfer.Copy;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.features.backup.transfer.LiveImport;
import dev.rowan.features.history.inspect.Inspection;
import dev.rowan.features.history.inspect.Undelete;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.features.quorum.StoppedStore;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The action that a command line requests. */
public sealed interface Invocation {
  /** A task that runs to completion and produces output for the user. */
  non-sealed interface Job extends Invocation {
    /** Runs the task, and returns the output to print. */
    String run(ProgressBar progress) throws CommandException;
  }

  /** Prints the text and exits. */
  record Print(String text) implements Job {
    @Override
    public String run(ProgressBar progress) {
      return text;
    }
  }

  /**
   * Restores a snapshot and exits. If {@code member} is set, the restore creates a member of a new
   * quorum.
   */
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

  /**
   * Copies a store into another database and exits. If {@code at} is set, the store is copied as of
   * that point in time.
   */
  record CopyJob(Endpoint from, Endpoint to, @Nullable Moment at) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      return Copy.copy(from, to, at, progress).text("copied") + memberNote(from, at);
    }
  }

  /** Imports from a running etcd and exits. */
  record LiveImportJob(LiveSource from, Endpoint to) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      return LiveImport.read(from, to, progress).text();
    }
  }

  /** Imports from kine's database and exits. */
  record KineImportJob(Endpoint from, Endpoint to) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      RestoreReport report = KineImport.read(from, to, progress);
      String note =
          KineImport.stillWrites(from, report)
              ? "WARNING: a kine server is still writing, and those writes were not "
                  + "imported. Stop it on every server, delete the new store, and import again"
              : KineImport.BACKUP_WARNING;
      return report.text("imported") + note + "\n";
    }
  }

  /**
   * Writes a store to a snapshot file and exits. If {@code at} is set, the store is exported as of
   * that point in time.
   */
  record ExportJob(Endpoint from, Path file, @Nullable Moment at) implements Job {
    @Override
    public String run(ProgressBar progress) throws CommandException {
      Export.Report report = Export.write(from, file, at, progress);
      return "exported to %s: %s bytes, revision %s, %s keys\n"
              .formatted(file, report.bytes(), report.revision(), report.keys())
          + report.omitted()
          + memberNote(from, at);
    }
  }

  /** Prints the past contents of a store, or its changes, and exits. */
  record Inspect(Inspection inspection) implements Invocation {}

  /** Prints the status of running servers and exits. */
  record ShowStatus(StatusCommand.Request request) implements Invocation {}

  /** Restores deleted keys and exits. */
  record UndeleteJob(Undelete.Request request) implements Invocation {}

  /** Makes a prefix equal to a source and exits. */
  record Sync(PrefixSync.Request request) implements Invocation {}

  /** Serves the console of a remote store on a local port. Port 0 selects a free port. */
  record ServeConsole(List<LiveSource> servers, int port) implements Invocation {}

  /** Asks a mirror to switch ownership between itself and its source, and exits. */
  record Switch(List<LiveSource> servers, SwitchRequest request) implements Invocation {}

  /** Logs any notices about the given flags, and then runs the server. */
  record Serve(ServerConfig config, List<Flags.Note> notes) implements Invocation {}

  private static String memberNote(Endpoint from, @Nullable Moment at) {
    return at == null && StoppedStore.isMember(from)
        ? "This is one member's copy of the store, including its entire log. Writes that "
            + "this member had not received are missing.\n"
        : "";
  }
}
