package dev.rowan.cli;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.ProgressBar;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.quorum.StoppedStore;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.UsageException;
import dev.rowan.server.start.LastServed;
import dev.rowan.store.model.RevisionSkip;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Implements {@code rowan bump}. The store is located using the same flags, environment variables
 * and defaults as the server.
 */
record BumpCommand(Endpoint endpoint, Path record, OptionalLong amount) implements Invocation.Job {
  static final String HELP =
      """
      Usage: rowan bump [flags]

      Raises the revision of a stopped store in place, and compacts the store at that revision.
      Keys, values, leases and the history stay as they are. Clients that remember an earlier
      revision, such as kube-apiserver, get a compaction error and read everything again.

      Run it after you have restored a copy of the store: a file, a dump, or a snapshot of a volume
      or a machine. The result must exceed every revision that clients have seen. If you restore the
      same copy again without its local record, pass a larger --by than before.
      """;

  private static final Set<Flag> TARGET =
      Set.of(Flag.ENDPOINT, Flag.DATA_DIR, Flag.NAME, Flag.STATE_DIR);

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Subcommand.BUMP.rejectExtraArguments(given, 0);
    Flags target = Flags.readSubset(TARGET, given, env);
    Endpoint endpoint = Options.endpoint(target);
    FlagValue by = CommandFlag.BY.value(given);
    OptionalLong amount =
        by == null
            ? OptionalLong.empty()
            : OptionalLong.of(new FlagValue(FlagType.WHOLE, by.text(), by.label()).number());
    if (amount.equals(OptionalLong.of(0))) {
      throw new UsageException("--by must be greater than 0");
    }
    return new BumpCommand(
        endpoint, LastServed.file(endpoint, Options.stateDir(target, endpoint)), amount);
  }

  @Override
  public String run(ProgressBar progress) throws CommandException {
    if (StoppedStore.isMember(endpoint)) {
      throw new CommandException(endpoint + " belongs to a quorum member: use rowan restore");
    }
    try {
      RevisionSkip skip = LastServed.bump(endpoint, record, amount);
      return "raised the revision of %s from %s to %s, and compacted it at that revision\n"
          .formatted(endpoint, skip.from(), skip.to());
    } catch (LogException | IllegalArgumentException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    }
  }
}
