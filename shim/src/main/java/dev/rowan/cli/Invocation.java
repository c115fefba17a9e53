package dev.rowan.cli;

import dev.rowan.backup.snapshot.RestoreSource;
import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.cli.inspect.Inspection;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.quorum.SeededMember;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a command line asks Rowan to do. */
public sealed interface Invocation {
  /** Print a text and exit. */
  record Print(String text) implements Invocation {}

  /** Restore a snapshot and exit. With a member, create a member of a new quorum. */
  record Restore(RestoreSource from, Endpoint endpoint, @Nullable SeededMember member)
      implements Invocation {}

  /** Copy a store into another database and exit. With a moment, copy it as it was then. */
  record Copy(Endpoint from, Endpoint to, @Nullable Moment at) implements Invocation {}

  /** Import from a running etcd and exit. */
  record LiveImport(LiveSource from, Endpoint to) implements Invocation {}

  /** Import from kine's database and exit. */
  record KineImport(Endpoint from, Endpoint to) implements Invocation {}

  /** Write a store to a snapshot file and exit. With a moment, write it as it was then. */
  record Export(Endpoint from, Path file, @Nullable Moment at) implements Invocation {}

  /** Print what a store held, or what changed, and exit. */
  record Inspect(Inspection inspection) implements Invocation {}

  /** Log the notes, then serve. */
  record Serve(ServerConfig config, List<Flags.Note> notes) implements Invocation {}
}
