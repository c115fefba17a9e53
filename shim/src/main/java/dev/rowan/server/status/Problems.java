package dev.rowan.server.status;

import static dev.rowan.support.Units.size;

import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.BackupState;
import dev.rowan.proto.rowanpb.CertificateStatus;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.MemoryStatus;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.Problem;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.support.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Derives a server's problems and their remedies from its status. Where the chart has an alert for
 * a problem, the thresholds are the same. Used by one thread.
 */
final class Problems {
  private static final double NEARLY_FULL = 0.8;
  private static final Duration FILLS_SOON = Duration.ofHours(1);
  private static final Duration LOST_WRITES_SHOWN = Duration.ofHours(1);
  private static final Duration REFUSED_READ_SHOWN = Duration.ofMinutes(10);
  private static final Duration BACKUP_DELAY_MAX = Duration.ofMinutes(5);
  private static final Duration DRILL_AGE_MAX = Duration.ofHours(28);
  private static final Duration MIRROR_LAG_MAX = Duration.ofSeconds(5);

  /**
   * A certificate is due for renewal in the last 30 days or the last fifth of its validity,
   * whichever is shorter. Tools such as cert-manager renew earlier, when a third remains.
   */
  private static final Duration RENEWAL_LEAD_MAX = Duration.ofDays(30);

  private static final int RENEWAL_LEAD_DIVISOR = 5;

  /** A disk is nearly full if less than a twentieth of it, and less than 1 GiB, is free. */
  private static final int DISK_FREE_DIVISOR = 20;

  private static final long DISK_FREE_BYTES = 1L << 30;

  private static final String FREE_MEMORY =
      "Delete keys or revoke leases, and run etcdctl compact, or give the server more memory.";

  private final ServerStatus status;
  private final List<Problem> found = new ArrayList<>();

  private Problems(ServerStatus status) {
    this.status = status;
  }

  /** Returns the problems, starting with those that make client requests fail. */
  static List<Problem> of(ServerStatus status) {
    Problems problems = new Problems(status);
    problems.availability();
    problems.alarms();
    problems.members();
    problems.disk();
    problems.space();
    problems.memory();
    if (status.hasFollow()) {
      problems.mirror(status.getFollow());
    }
    status
        .getCertificatesList()
        .forEach(each -> of(each, status.getTimeMs()).ifPresent(problems.found::add));
    problems.backup();
    problems.history();
    return problems.found;
  }

  private void availability() {
    if (!status.getUnavailable().isEmpty()) {
      add("Requests are failing: " + status.getUnavailable() + ".", whereToLook());
    }
    if (status.getOutOfSpace()) {
      add(
          "The database's disk is full, and no write has succeeded since it filled up.",
          "Free some space. Writes then resume, and the first one clears this problem.");
    }
    long sinceLoss = status.getTimeMs() - status.getLostWritesMs();
    if (status.getLostWritesMs() > 0 && sinceLoss < LOST_WRITES_SHOWN.toMillis()) {
      add(
          "The database may have lost acknowledged writes " + time(sinceLoss) + " ago.",
          "Find what is missing in the server's log, and write it again. Clients relist by themselves.");
    }
  }

  private String whereToLook() {
    if (status.hasFollow() && status.getFollow().getPhase() == Ownership.Phase.FOLLOWING) {
      return "Check that the source and this server's database are reachable. The log has the error.";
    }
    return switch (status.getMode()) {
      case QUORUM ->
          "Start a majority of the members, and check their disks and the network between them.";
      case DATABASE ->
          "Check that the database is reachable and commits writes. The log has the error.";
      case FILE, UNKNOWN, UNRECOGNIZED ->
          "Check that the file still exists, and that its disk has space and responds. The log has the error.";
    };
  }

  private void alarms() {
    for (String alarm : status.getAlarmsList()) {
      if (alarm.equals(AlarmType.NOSPACE.name()) && isMemoryFuller()) {
        add(
            "The NOSPACE alarm is active, so all puts are refused. The key index has filled its memory.",
            FREE_MEMORY + " Once the line Memory has fallen below 90%, run etcdctl alarm disarm.");
      } else if (alarm.equals(AlarmType.NOSPACE.name())) {
        add(
            "The NOSPACE alarm is active, so all puts are refused.",
            "Delete keys and run etcdctl compact, or raise --quota-backend-bytes. Then run etcdctl alarm disarm.");
      } else {
        add(
            "The " + alarm + " alarm is active.",
            "If rowan switch fenced this store, use its successor. Otherwise, check the data and run etcdctl alarm disarm.");
      }
    }
  }

  private void members() {
    for (MemberStatus member : status.getMembersList()) {
      String id = member.getId();
      if (member.getClientUrlsCount() == 0 && status.getMode() == ServerStatus.Mode.QUORUM) {
        add(
            "Member " + id + " has never started.",
            "Start it, or run etcdctl member remove " + id + ".");
      } else if (member.getUnreachable()) {
        add(
            "Member " + member.getName() + " doesn't respond.",
            "Start it, and check its peer port. If it is lost, "
                + (status.getUnavailable().isEmpty()
                    ? "run etcdctl member remove " + id + " and add a new one."
                    : "see the runbooks in docs/quorum.md."));
      } else if (member.getLearner()) {
        add(
            "Member " + member.getName() + " is a learner, so it doesn't vote or serve clients.",
            "Run etcdctl member promote " + id + ".");
      } else if (member.getJoining()) {
        add(
            "Member " + member.getName() + " doesn't vote yet.",
            "It will once it has caught up and all voters are running. Start them, or remove the lost ones.");
      }
    }
  }

  private void disk() {
    long free = status.getDiskFreeBytes();
    if (free < Math.min(DISK_FREE_BYTES, status.getDiskBytes() / DISK_FREE_DIVISOR)
        && !status.getOutOfSpace()) {
      add(
          "The store's disk has only "
              + size(free)
              + " of "
              + size(status.getDiskBytes())
              + " free.",
          "Free some space or enlarge the disk, because writes fail once it is full.");
    }
  }

  private void space() {
    QuotaState quota = status.getQuota();
    String stop = "Stop the client that writes there, and delete what isn't needed.";
    if (quota.getFull() && isMemoryFuller()) {
      add(
          "The key index has filled its memory, so the store accepts only lease renewals and cleanup.",
          FREE_MEMORY);
    } else if (quota.getFull()) {
      add(
          "The store is full, and accepts only lease renewals and cleanup.",
          "Delete keys, or raise --quota-backend-bytes.");
    } else if (isNearlyFull(status.getUsedBytes(), status.getQuotaBytes())
        && !status.getAlarmsList().contains(AlarmType.NOSPACE.name())) {
      add(
          "The store uses "
              + size(status.getUsedBytes())
              + " of its quota of "
              + size(status.getQuotaBytes())
              + ".",
          "Delete keys and run etcdctl compact, or raise --quota-backend-bytes.");
    }
    for (QuotaOwner owner : quota.getRefusedList()) {
      add(
          "Writes to " + name(owner) + " are refused.",
          stop + " Writes resume after the next compaction.");
    }
    if (quota.getRefusedHidden() > 0) {
      add(
          "Writes to keys that this user may not read are refused.",
          "Log in as root to see which.");
    }
    for (QuotaOwner owner : quota.getLimitedList()) {
      if (isNearlyFull(owner.getBytes(), owner.getLimitBytes())
          && quota.getRefusedList().stream()
              .noneMatch(each -> each.getPrefix().equals(owner.getPrefix()))) {
        add(
            name(owner)
                + " uses "
                + size(owner.getBytes())
                + " of its limit of "
                + size(owner.getLimitBytes())
                + ".",
            "Delete keys there, or raise its limit with rowan limit.");
      }
    }
    if (quota.getIgnoredLimits() > 0) {
      add(
          "The store has limits for prefixes, but this server doesn't enforce them.",
          "Start it with --quota-policy fair, or run etcdctl del --prefix rowan/limits/.");
    }
    long secondsLeft = (long) quota.getSecondsLeft();
    if (quota.hasFastest()
        && secondsLeft > 0
        && secondsLeft < FILLS_SOON.toSeconds()
        && quota.getRefusedCount() == 0
        && status.getAlarmsCount() == 0) {
      add(
          "Writes to "
              + name(quota.getFastest())
              + " will fill the store in "
              + time(secondsLeft * 1000)
              + ".",
          "Unless this is a planned load, stop the client that writes there.");
    }
  }

  private void memory() {
    MemoryStatus memory = status.getMemory();
    boolean reported =
        isMemoryFuller()
            && (status.getQuota().getFull()
                || status.getAlarmsList().contains(AlarmType.NOSPACE.name()));
    if (isNearlyFull(memory.getIndexBytes(), memory.getIndexMaxBytes()) && !reported) {
      add(
          "The key index uses %s of its %s of memory."
              .formatted(size(memory.getIndexBytes()), size(memory.getIndexMaxBytes())),
          FREE_MEMORY);
    }
    long sinceRefusal = status.getTimeMs() - memory.getRefusedReadMs();
    if (memory.getRefusedReadMs() > 0 && sinceRefusal < REFUSED_READ_SHOWN.toMillis()) {
      String prefix = memory.getRefusedReadPrefix().toStringUtf8();
      add(
          "A read%s was refused %s ago, because it needs %s of memory, and a response may use %s."
              .formatted(
                  prefix.isEmpty() ? "" : " of " + prefix,
                  time(sinceRefusal),
                  size(memory.getRefusedReadBytes()),
                  size(memory.getResponseMaxBytes())),
          "Have the client read in pages, or give the server more memory.");
    }
  }

  /** Returns whether the index is over half full, and closer to its limit than the store's size. */
  private boolean isMemoryFuller() {
    MemoryStatus memory = status.getMemory();
    double quotaShare =
        status.getQuotaBytes() > 0 ? (double) status.getUsedBytes() / status.getQuotaBytes() : 0;
    return memory.getIndexBytes() > Math.max(quotaShare, 0.5) * memory.getIndexMaxBytes();
  }

  private static boolean isNearlyFull(long bytes, long limitBytes) {
    return limitBytes > 0 && bytes > NEARLY_FULL * limitBytes;
  }

  private static String name(QuotaOwner owner) {
    return owner.getPrefix().isEmpty() ? "other keys" : owner.getPrefix().toStringUtf8();
  }

  private void mirror(FollowState follow) {
    switch (follow.getPhase()) {
      case FROZEN ->
          add(
              "The store is frozen, and accepts no writes.",
              "Run rowan switch --follow or rowan switch --force.");
      case SWITCHING ->
          add(
              "A switch has not finished, so writes are paused.",
              "Unless it is still running, run rowan switch again.");
      case OWN, FOLLOWING, UNRECOGNIZED -> {}
    }
    if (follow.getIncomplete()) {
      add(
          "The mirror is copying its source again, or waiting for a large change to arrive.",
          "Wait for it to catch up before you switch. The source serves reads until then.");
    } else if (follow.getLagMs() > MIRROR_LAG_MAX.toMillis()) {
      add(
          "The mirror has not caught up with its source for " + time(follow.getLagMs()) + ".",
          "Check that the source is reachable. The server's log has the error.");
    }
    if (follow.getSourceChanged()) {
      add(
          "The former source has accepted writes since the switch, which this store lacks.",
          "Stop the source, and point its clients to Rowan.");
    }
  }

  private void backup() {
    if (status.getBackupMissing()) {
      add(
          "The store had a continuous backup, but this server has no --backup-url.",
          "Set --backup-url again, or set it to off to discontinue the backup.");
    }
    BackupState backup = status.getBackup();
    String log =
        "Read the error in the server's log: the archive may be unreachable, or belong to another store.";
    if (backup.getFailingCount() > 0) {
      add(
          "The backup is failing in these tasks: "
              + String.join(", ", backup.getFailingList())
              + ".",
          log);
    }
    if (backup.getLagMs() > 2 * status.getBackupIntervalMs() + BACKUP_DELAY_MAX.toMillis()) {
      add("The backup lacks the writes of the last " + time(backup.getLagMs()) + ".", log);
    }
    long drillAge = status.getTimeMs() - Math.max(backup.getGoodDrillMs(), backup.getOldestMs());
    if (backup.getGoodDrillMs() > 0 && drillAge > DRILL_AGE_MAX.toMillis()) {
      add(
          "No test restore has verified the backup for " + time(drillAge) + ".",
          "Run rowan backup verify.");
    }
  }

  private void history() {
    if (status.getHistoryShortened()) {
      add(
          "The history reaches back only %s, instead of %s."
              .formatted(time(status.getHistoryReachMs()), time(status.getHistoryRetentionMs())),
          "Stop any client that floods the store, raise --history-quota-bytes, or free disk space. Older changes cannot be undeleted.");
    }
  }

  /** Returns the problem of a certificate file, if it has one. */
  static Optional<Problem> of(CertificateStatus certificate, long nowMillis) {
    String name = "The certificate in " + certificate.getFlag();
    String renew =
        certificate.getFlag().endsWith("auto-tls")
            ? "Delete the directory fixtures next to the data, and restart Rowan to create a new one."
            : "Replace the file with a renewed one. If it is a systemd credential, restart Rowan.";
    long left = certificate.getNotAfterMs() - nowMillis;
    if (left < 0) {
      return Optional.of(problem(name + " expired " + time(-left) + " ago.", renew));
    }
    if (certificate.getUnusable()) {
      return Optional.of(
          problem(
              name + " can no longer be loaded, so a restart would fail.",
              "Check that the file is readable, and that it matches its key."));
    }
    if (certificate.getNotBeforeMs() > nowMillis) {
      return Optional.of(
          problem(
              name
                  + " only becomes valid in "
                  + time(certificate.getNotBeforeMs() - nowMillis)
                  + ".",
              "Check this host's clock and the issuer's."));
    }
    return isRenewalDue(certificate, nowMillis)
        ? Optional.of(problem(name + " expires in " + time(left) + ".", renew))
        : Optional.empty();
  }

  static boolean isRenewalDue(CertificateStatus certificate, long nowMillis) {
    long validity = certificate.getNotAfterMs() - certificate.getNotBeforeMs();
    return certificate.getNotAfterMs() - nowMillis
        < Math.min(RENEWAL_LEAD_MAX.toMillis(), validity / RENEWAL_LEAD_DIVISOR);
  }

  private void add(String summary, String nextStep) {
    found.add(problem(summary, nextStep));
  }

  private static Problem problem(String summary, String nextStep) {
    return Problem.newBuilder().setSummary(summary).setNextStep(nextStep).build();
  }

  private static String time(long millis) {
    return Units.time(Duration.ofMillis(millis));
  }
}
