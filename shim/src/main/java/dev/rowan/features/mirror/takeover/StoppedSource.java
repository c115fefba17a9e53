package dev.rowan.features.mirror.takeover;

import com.google.common.base.Throwables;
import dev.rowan.base.command.CommandException;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceUrls;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SourceMember;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.ConnectException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;

/**
 * Checks that all members of the source are stopped before a forced switch. Only a refused
 * connection proves that a member is stopped, because an unresponsive member may just be stalled,
 * or may still be serving other clients. The check blocks.
 */
final class StoppedSource {
  private StoppedSource() {}

  /**
   * Probes every URL that the operator specified or that a member advertises.
   *
   * @param assumeStopped whether the operator confirms that the members which don't respond are
   *     stopped
   */
  static void check(Source source, Ownership ownership, boolean assumeStopped)
      throws CommandException {
    SourceUrls urls = source.urls(ownership);
    List<String> doubts = new ArrayList<>();
    for (URI url : urls.all()) {
      try (SourceClient member = source.connect(url, ownership.getSourceClusterId())) {
        probe(member, urls.configured().contains(url), doubts);
      }
    }
    if (urls.members().isEmpty()) {
      doubts.add("the source has never listed its members");
    }
    for (SourceMember member : urls.unaddressable()) {
      doubts.add("a member advertises only " + String.join(",", member.getClientUrlsList()));
    }
    if (!doubts.isEmpty() && !assumeStopped) {
      throw new CommandException(
          ("the source may still accept writes: %s. Make sure that all of its members are "
                  + "stopped and stay stopped, and then add --assume-stopped")
              .formatted(String.join("; ", doubts)));
    }
  }

  /**
   * Probes one member. Any response shows that the member is running, even an error or a failed TLS
   * handshake.
   */
  private static void probe(SourceClient member, boolean configured, List<String> doubts)
      throws CommandException {
    String answer = "";
    try {
      long _ = member.revision();
    } catch (SourceClient.OtherCluster e) {
      // A different cluster at a configured address may be the source, restored from a backup.
      if (configured) {
        doubts.add(SourceClient.describe(e));
      }
      return;
    } catch (StatusRuntimeException e) {
      List<Throwable> causes = Throwables.getCausalChain(e);
      if (causes.stream().anyMatch(StoppedSource::isRefusal)) {
        return;
      }
      boolean answered =
          member.etcd.isConnected() && e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED;
      if (!answered && causes.stream().noneMatch(StoppedSource::isRejectedHandshake)) {
        doubts.add(member + ": " + SourceClient.describe(e));
        return;
      }
      answer = " (" + SourceClient.describe(e) + ")";
    }
    throw new CommandException(
        ("%s still responds%s, and could accept writes. Switch without --force, or stop "
                + "the source")
            .formatted(member, answer));
  }

  /**
   * Returns whether the connection was refused. The message must be checked because an unreachable
   * network and a timeout throw the same exception class.
   */
  private static boolean isRefusal(Throwable cause) {
    return cause instanceof ConnectException
        && String.valueOf(cause.getMessage()).contains("refused");
  }

  private static boolean isRejectedHandshake(Throwable cause) {
    return cause instanceof SSLException
        && !String.valueOf(cause.getMessage()).contains("timed out");
  }
}
