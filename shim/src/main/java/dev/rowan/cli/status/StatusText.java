package dev.rowan.cli.status;

import static dev.rowan.support.Units.count;
import static dev.rowan.support.Units.size;

import com.google.common.base.Strings;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.proto.rowanpb.BackupState;
import dev.rowan.proto.rowanpb.CertificateStatus;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.MemoryStatus;
import dev.rowan.proto.rowanpb.Problem;
import dev.rowan.proto.rowanpb.Resource;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.proto.rowanpb.StatusReport;
import dev.rowan.support.Units;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Formats the report of {@code rowan status} to fit on one screen: the status of the first server,
 * followed by the problems of all servers.
 */
final class StatusText {
  private final StringBuilder text = new StringBuilder();

  private StatusText() {}

  static String of(StatusReport report) {
    StatusText screen = new StatusText();
    if (report.getServersCount() > 0) {
      screen.facts(report.getServers(0));
      screen.row("Certificates", certificates(report));
      screen.text.append('\n');
    }
    screen.problems(report);
    return screen.text.toString();
  }

  private void facts(ServerStatus status) {
    row(
        "Server",
        List.of(
            status.getName()
                + ", Rowan "
                + status.getVersion()
                + ", cluster "
                + status.getClusterId()));
    row("Mode", List.of(mode(status)));
    row(
        "Database",
        List.of(
            status.getDatabase()
                + (status.getLocation().isEmpty() ? "" : ", " + status.getLocation())));
    if (status.getMode() != ServerStatus.Mode.FILE) {
      row(
          status.getMode() == ServerStatus.Mode.QUORUM ? "Members" : "Instances",
          columns(
              status.getMembersList().stream()
                  .sorted(Comparator.comparing(MemberStatus::getName))
                  .map(member -> member(member, status))
                  .toList()));
    }
    row("Size", List.of(usage(status) + ", revision " + status.getRevision()));
    if (status.hasMemory()) {
      row("Memory", List.of(memory(status.getMemory())));
    }
    row("Largest", columns(status.getLargestList().stream().map(StatusText::resource).toList()));
    row("Backup", List.of(backup(status)));
    row("History", List.of(history(status)));
    if (status.hasFollow()) {
      row("Mirror", List.of(mirror(status.getFollow())));
    }
  }

  private static String mode(ServerStatus status) {
    return switch (status.getMode()) {
      case FILE -> "one file";
      case DATABASE -> "shared database, " + count(status.getMembersCount(), "instance");
      case QUORUM -> "quorum, " + count(status.getMembersCount(), "member");
      case UNKNOWN, UNRECOGNIZED -> "unknown";
    };
  }

  private static List<String> member(MemberStatus member, ServerStatus status) {
    String role = status.getMode() == ServerStatus.Mode.QUORUM ? "follower" : "running";
    if (member.getUnreachable()) {
      role = "unreachable";
    } else if (member.getLearner()) {
      role = "learner";
    } else if (member.getJoining()) {
      role = "joining";
    } else if (member.getLeader()) {
      role = "leader";
    }
    return List.of(
        member.getName().isEmpty() ? member.getId() : member.getName(),
        role,
        String.join(",", member.getClientUrlsList()));
  }

  private static String usage(ServerStatus status) {
    long quota = status.getQuotaBytes();
    return quota == 0
        ? size(status.getUsedBytes()) + ", no quota"
        : "%s of %s (%s%%, quota policy %s)"
            .formatted(
                size(status.getUsedBytes()),
                size(quota),
                Math.round(100.0 * status.getUsedBytes() / quota),
                status.getQuota().getFair() ? "fair" : "alarm");
  }

  private static String memory(MemoryStatus memory) {
    return "%s of %s for the key index (%s%%), room for %s"
        .formatted(
            size(memory.getIndexBytes()),
            size(memory.getIndexMaxBytes()),
            Math.round(100.0 * memory.getIndexBytes() / memory.getIndexMaxBytes()),
            count(memory.getKeysLeft(), "more key"));
  }

  private static List<String> resource(Resource resource) {
    return List.of(
        resource.getPrefix().isEmpty() ? "other keys" : resource.getPrefix().toStringUtf8(),
        count(resource.getKeys(), "key"),
        size(resource.getBytes())
            + (resource.getOldBytes() == 0
                ? ""
                : " + " + size(resource.getOldBytes()) + " of old revisions"));
  }

  private static String backup(ServerStatus status) {
    BackupState backup = status.getBackup();
    if (!status.hasBackup()) {
      return "none (--backup-url)";
    }
    if (!backup.getWriter()) {
      return "written by the leader; add --cluster to check it";
    }
    if (backup.getOldestMs() == 0) {
      return "this server hasn't written to the archive yet; see rowan backup list";
    }
    return "saved %s ago, reaches back %s, %s"
        .formatted(
            time(backup.getLagMs()),
            time(status.getTimeMs() - backup.getOldestMs()),
            backup.getGoodDrillMs() == 0
                ? "no test restore yet"
                : "test restore passed "
                    + time(status.getTimeMs() - backup.getGoodDrillMs())
                    + " ago");
  }

  private static String history(ServerStatus status) {
    long retention = status.getHistoryRetentionMs();
    if (retention == 0) {
      return "none after a compaction (--history-retention)";
    }
    long reach = status.getHistoryReachMs();
    return "kept for %s%s, uses %s"
        .formatted(
            time(retention),
            reach > 0 && reach < retention ? ", reaches back " + time(reach) : "",
            size(status.getHistoryBytes()));
  }

  private static String mirror(FollowState follow) {
    String source = String.join(",", follow.getUrlsList());
    return switch (follow.getPhase()) {
      case FOLLOWING, SWITCHING ->
          "follows %s, %s and %s ms behind"
              .formatted(source, count(follow.getLagRevisions(), "revision"), follow.getLagMs());
      case FROZEN -> "frozen";
      case OWN, UNRECOGNIZED -> "has taken over from " + source;
    };
  }

  private static List<String> certificates(StatusReport report) {
    List<List<String>> rows = new ArrayList<>();
    for (ServerStatus status : report.getServersList()) {
      for (CertificateStatus certificate : status.getCertificatesList()) {
        long left = certificate.getNotAfterMs() - status.getTimeMs();
        LocalDate day =
            LocalDate.ofInstant(Instant.ofEpochMilli(certificate.getNotAfterMs()), ZoneOffset.UTC);
        rows.add(
            List.of(
                (report.getServersCount() > 1 ? status.getName() + " " : "")
                    + certificate.getFlag(),
                left < 0 ? "expired " + day : "expires " + day + ", in " + time(left),
                certificate.getSubject()));
      }
    }
    return rows.isEmpty() ? List.of("none") : columns(rows);
  }

  private void problems(StatusReport report) {
    if (report.getHealthy()) {
      // If the leader responded, it is the first server in the report. Only the leader knows the
      // backup's progress.
      ServerStatus first = report.getServers(0);
      boolean backupUnknown = first.hasBackup() && !first.getBackup().getWriter();
      text.append(
          backupUnknown
              ? "No problems found, but the backup wasn't checked.\n"
              : "No problems found.\n");
      return;
    }
    text.append(count(report.getProblemsCount(), "problem")).append(":\n");
    for (Problem problem : report.getProblemsList()) {
      text.append("- ").append(VisibleText.of(problem.getSummary())).append('\n');
      text.append("  Next: ").append(VisibleText.of(problem.getNextStep())).append('\n');
    }
  }

  private void row(String label, List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      text.append("%-14s%s\n".formatted(i == 0 ? label : "", VisibleText.of(lines.get(i))));
    }
  }

  /** Formats the rows as a table with three aligned columns. */
  private static List<String> columns(List<List<String>> rows) {
    int first = rows.stream().mapToInt(row -> row.get(0).length()).max().orElse(0);
    int second = rows.stream().mapToInt(row -> row.get(1).length()).max().orElse(0);
    return rows.stream()
        .map(row ->
            (Strings.padEnd(row.get(0), first + 2, ' ')
                    + Strings.padEnd(row.get(1), second + 2, ' ')
                    + row.get(2))
                .stripTrailing())
        .toList();
  }

  private static String time(long millis) {
    return Units.time(Duration.ofMillis(Math.max(0, millis)));
  }
}
