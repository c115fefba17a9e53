package dev.rowan.cli.status;

import com.google.common.base.Throwables;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.net.grpc.UnixSockets;
import dev.rowan.proto.rowanpb.DiagnosticsGrpc;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.Problem;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.proto.rowanpb.ServerStatusRequest;
import dev.rowan.proto.rowanpb.StatusReport;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;

/**
 * The {@code status} command, which collects the status of one or more servers. Used by one thread.
 */
public final class StatusCommand {
  /** How many connections are made to reach a member whose URL may be that of a load balancer. */
  private static final int ATTEMPTS = 20;

  /**
   * The parsed command line.
   *
   * @param cluster whether to also ask the other members, at their advertised URLs
   * @param timeout how long to wait for each server, including the login
   */
  public record Request(
      List<LiveSource> servers, boolean cluster, boolean json, Duration timeout) {}

  private final List<ServerStatus> responses = new ArrayList<>();
  private final List<Problem> failures = new ArrayList<>();

  private final Duration timeout;

  private StatusCommand(Duration timeout) {
    this.timeout = timeout;
  }

  /** Prints the report, and returns whether it found no problem. */
  public static boolean run(Request request, Consumer<String> out) throws CommandException {
    StatusCommand command = new StatusCommand(request.timeout);
    for (LiveSource server : request.servers) {
      command.ask(server, command.deadline()).ifPresent(command.responses::add);
    }
    if (request.cluster && !command.responses.isEmpty()) {
      command.askOtherMembers(request.servers.getFirst());
    }
    StatusReport report = command.report();
    out.accept(request.json ? json(report) : StatusText.of(report));
    return report.getHealthy();
  }

  private void askOtherMembers(LiveSource like) {
    ServerStatus first = responses.getFirst();
    for (MemberStatus member : first.getMembersList()) {
      if (!hasResponded(member.getId())) {
        member.getClientUrlsList().stream()
            .filter(url -> MirrorConfig.isUrl(url) || UnixSockets.isUrl(url))
            .map(URI::create)
            // Use only URLs with the scheme that the user chose, so that a password meant for TLS
            // is never sent in plain text.
            .filter(url -> url.getScheme().equals(like.endpoint().getScheme()))
            .findFirst()
            .ifPresentOrElse(
                url ->
                    askMember(
                        member,
                        new LiveSource(
                            url,
                            like.caCert(),
                            like.cert(),
                            like.key(),
                            like.user(),
                            like.prefix())),
                () ->
                    fail(
                        "Member "
                            + member.getId()
                            + " advertises no "
                            + like.endpoint().getScheme()
                            + " URL.",
                        "Check that it has started, and name it in --endpoints."));
      }
    }
  }

  private void askMember(MemberStatus member, LiveSource server) {
    Deadline deadline = deadline();
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      ServerStatus response = ask(server, deadline).orElse(null);
      if (response == null) {
        return;
      }
      if (!hasResponded(response.getMemberId())) {
        responses.add(response);
      }
      if (hasResponded(member.getId())) {
        return;
      }
    }
    fail(
        "Member "
            + member.getName()
            + " was not checked, because another server responds at its URL "
            + server
            + ".",
        "Name its own address in --endpoints, or correct its --advertise-client-urls.");
  }

  private boolean hasResponded(String memberId) {
    return responses.stream().anyMatch(status -> status.getMemberId().equals(memberId));
  }

  private Deadline deadline() {
    return Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Returns the server's status, or records why there is none. */
  private Optional<ServerStatus> ask(LiveSource server, Deadline deadline) {
    try {
      Duration left = Duration.ofMillis(deadline.timeRemaining(TimeUnit.MILLISECONDS));
      String stage = LiveEtcd.startupStage(server, left.dividedBy(4));
      if (stage != null) {
        fail(
            server + " is still starting: " + stage + ".",
            "If this doesn't change, see the server's log for the reason.");
        return Optional.empty();
      }
      try (LiveEtcd connection = LiveEtcd.connect(server, deadline)) {
        return Optional.of(
            connection.call(channel ->
                DiagnosticsGrpc.newBlockingStub(channel)
                    .withDeadline(deadline)
                    .status(ServerStatusRequest.getDefaultInstance())));
      }
    } catch (StatusRuntimeException e) {
      fail(
          "Cannot get the status of " + server + ": " + LiveEtcd.describe(e) + ".",
          nextStep(server, e));
    } catch (CommandException e) {
      fail("Cannot get the status: " + e.getMessage() + ".", nextStep(server, e));
    }
    return Optional.empty();
  }

  private static String nextStep(LiveSource server, Exception failure) {
    List<Throwable> causes = Throwables.getCausalChain(failure);
    Status status = Status.fromThrowable(failure);
    String text = String.valueOf(status.getDescription());
    if (causes.stream()
        .anyMatch(
            cause -> cause instanceof CertificateException || cause instanceof SSLException)) {
      return "Check --cacert, --cert and --key. If a certificate has expired, replace its file.";
    }
    if (text.equals(EtcdError.USER_EMPTY.text())
        || text.equals(EtcdError.AUTH_FAILED.text())
        || text.equals(EtcdError.USER_NOT_FOUND.text())) {
      return "Log in with --user NAME:PASSWORD, or with ETCDCTL_USER.";
    }
    if (text.equals(EtcdError.AUTH_NOT_ENABLED.text())) {
      return "Omit --user.";
    }
    if (text.equals(EtcdError.NOT_FOR_LEARNERS.text())) {
      return "A learner accepts no logins. Promote it with etcdctl member promote.";
    }
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return "This is etcd or an older version of Rowan. Use etcdctl endpoint status.";
    }
    if (text.equals(EtcdError.TIMED_OUT.text()) || text.equals(EtcdError.NO_LEADER.text())) {
      return "A login needs the database or a majority of the members, so check those first.";
    }
    if (server.isUnixSocket()) {
      return status.getCode() == Status.Code.DEADLINE_EXCEEDED
          ? "The server is still starting, or is stalled. See its log."
          : "Check that the server is running, and whether it needs TLS. Run this command as root or as the server's user.";
    }
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "Check that the server is running and isn't stalled. On a slow network, raise --command-timeout.";
    }
    return "Check that the server is running, that --endpoints is its URL, and whether it needs TLS.";
  }

  private void fail(String summary, String nextStep) {
    failures.add(Problem.newBuilder().setSummary(summary).setNextStep(nextStep).build());
  }

  private StatusReport report() {
    // The leader comes first, because only it knows the backup's progress.
    responses.sort(Comparator.comparing(status -> !isLeader(status)));
    Map<Problem, List<String>> reporters = new LinkedHashMap<>();
    for (ServerStatus status : responses) {
      status
          .getProblemsList()
          .forEach(problem ->
              reporters.computeIfAbsent(problem, _ -> new ArrayList<>()).add(status.getName()));
    }
    StatusReport.Builder report =
        StatusReport.newBuilder().addAllServers(responses).addAllProblems(failures);
    report.addAllProblems(Differences.of(responses));
    reporters.forEach((problem, names) ->
        report.addProblems(
            names.size() == responses.size()
                ? problem
                : problem.toBuilder()
                    .setSummary("On " + String.join(", ", names) + ": " + problem.getSummary())
                    .build()));
    return report.setHealthy(report.getProblemsCount() == 0).build();
  }

  private static boolean isLeader(ServerStatus status) {
    return status.getMembersList().stream()
        .anyMatch(member -> member.getLeader() && member.getId().equals(status.getMemberId()));
  }

  private static String json(StatusReport report) throws CommandException {
    try {
      return JsonFormat.printer()
              .preservingProtoFieldNames()
              .alwaysPrintFieldsWithNoPresence()
              .print(report)
          + "\n";
    } catch (InvalidProtocolBufferException e) {
      throw new CommandException("cannot print the status as JSON: " + e.getMessage(), e);
    }
  }
}
