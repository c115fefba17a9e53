package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.grpc.HostChannels;
import dev.rowan.net.tls.AllowedCertificates;
import dev.rowan.pem.PemFiles;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A connection to a running etcd or Rowan. Safe for any thread. */
public final class LiveEtcd implements AutoCloseable {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** Timeout of a call that doesn't read the whole store. */
  private static final int CALL_SECONDS = 60;

  /** Time for a server to show that it is there. */
  private static final int ANSWER_SECONDS = 5;

  private static final int HASH_MINUTES = 30;

  /** Pings notice a lost connection. etcd allows one every five seconds. */
  private static final int PING_SECONDS = 30;

  private final LiveSource source;
  private final ManagedChannel connection;

  /** Sends the user's token with each call, if there is a user. */
  private volatile Channel channel;

  private LiveEtcd(LiveSource source, ManagedChannel connection, Channel channel) {
    this.source = source;
    this.connection = connection;
    this.channel = channel;
  }

  /** Connects, and logs in if there is a user. */
  public static LiveEtcd connect(LiveSource source) throws CommandException {
    ManagedChannel connection =
        HostChannels.to(new HostPort(source.host(), source.port()), credentials(source))
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .build();
    try {
      return new LiveEtcd(source, connection, loggedIn(source, connection));
    } catch (StatusRuntimeException e) {
      connection.shutdownNow();
      throw failed(source, "logging in", e);
    }
  }

  /** Connects to the first of some servers that answers. */
  public static LiveEtcd connectAny(List<LiveSource> servers) throws CommandException {
    CommandException failure = new CommandException("no server is named");
    for (LiveSource server : servers) {
      try {
        LiveEtcd connected = connect(server);
        if (servers.size() == 1 || connected.answers()) {
          return connected;
        }
        connected.close();
        failure = new CommandException(server + " doesn't answer");
      } catch (CommandException e) {
        failure = e;
      }
    }
    throw failure;
  }

  /** Uses a connection that needs no login, such as one within the process. */
  public static LiveEtcd over(LiveSource source, ManagedChannel connection) {
    return new LiveEtcd(source, connection, connection);
  }

  private static ChannelCredentials credentials(LiveSource source) throws CommandException {
    if (source.endpoint().getScheme().equals("http")) {
      return InsecureChannelCredentials.create();
    }
    try {
      TlsChannelCredentials.Builder tls =
          TlsChannelCredentials.newBuilder()
              .trustManager(AllowedCertificates.ofServer(source.caCert(), source.host()));
      if (source.cert() != null && source.key() != null) {
        tls.keyManager(PemFiles.keyManagers(source.cert(), source.key()));
      }
      return tls.build();
    } catch (IOException | GeneralSecurityException e) {
      throw new CommandException(
          "reading the certificates for " + source + ": " + e.getMessage(), e);
    }
  }

  private static Channel loggedIn(LiveSource source, ManagedChannel connection) {
    String user = source.user();
    if (user == null) {
      return connection;
    }
    String[] parts = user.split(":", 2);
    String token =
        AuthGrpc.newBlockingStub(connection)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .authenticate(
                AuthenticateRequest.newBuilder()
                    .setName(parts[0])
                    .setPassword(parts.length == 2 ? parts[1] : "")
                    .build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(TOKEN, token);
    return ClientInterceptors.intercept(
        connection, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  public URI endpoint() {
    return source.endpoint();
  }

  /** The channel with the newest token. Any thread may call this method. */
  public Channel channel() {
    return channel;
  }

  /** Whether the server answers soon. */
  public boolean answers() {
    try {
      var _ =
          MaintenanceGrpc.newBlockingStub(connection)
              .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance());
      return true;
    } catch (StatusRuntimeException e) {
      // Without permission it is an answer too.
      return e.getStatus().getCode() != Status.Code.UNAVAILABLE
          && e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED;
    }
  }

  /** Whether the connection is open, so that a call is sent at once. Any thread. */
  public boolean isConnected() {
    return connection.getState(false) == ConnectivityState.READY;
  }

  public RangeResponse range(RangeRequest request) {
    return call(on ->
        KVGrpc.newBlockingStub(on)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .range(request));
  }

  LeaseTimeToLiveResponse lease(long id) {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
    return call(on ->
        LeaseGrpc.newBlockingStub(on)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .leaseTimeToLive(request));
  }

  /** Requests a snapshot. The caller reads it in parts. */
  BlockingClientCall<?, SnapshotResponse> snapshot() {
    return MaintenanceGrpc.newBlockingV2Stub(channel)
        .snapshot(SnapshotRequest.getDefaultInstance());
  }

  /** Requests HashKV, for which etcd reads its whole store. */
  public HashKVResponse hash(long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return call(on ->
        MaintenanceGrpc.newBlockingStub(on)
            .withDeadlineAfter(HASH_MINUTES, TimeUnit.MINUTES)
            .hashKV(request));
  }

  /** Makes a call. Logs in again if the token has expired, since an import may take hours. */
  public <R> R call(Function<Channel, R> call) {
    try {
      return call.apply(channel);
    } catch (StatusRuntimeException e) {
      if (source.user() == null || !asksForLogin(e.getStatus())) {
        throw e;
      }
      channel = loggedIn(source, connection);
      return call.apply(channel);
    }
  }

  /** Whether the token is invalid: it expired, or users have changed since. As in etcd's client. */
  private static boolean asksForLogin(Status status) {
    String text = String.valueOf(status.getDescription());
    return status.getCode() == Status.Code.UNAUTHENTICATED
        || text.equals(EtcdError.AUTH_OLD_REVISION.text())
        || text.equals(EtcdError.USER_EMPTY.text());
  }

  /** Whether the server doesn't support a call. kine has no code of its own for that. */
  public static boolean notServed(Status status) {
    String text = String.valueOf(status.getDescription());
    return status.getCode() == Status.Code.UNIMPLEMENTED
        || (status.getCode() == Status.Code.UNKNOWN && text.contains("not supported"));
  }

  /** Describes a failure for the user. */
  public CommandException failed(String doing, Exception e) {
    return failed(source, doing, e);
  }

  private static CommandException failed(LiveSource source, String doing, Exception e) {
    String why = describe(e);
    String advice = why.equals(EtcdError.USER_EMPTY.text()) ? ". Name a user with --user" : "";
    return new CommandException(doing + " at " + source + ": " + why + advice, e);
  }

  /** Describes the failure of a call in a few words. */
  public static String describe(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    String text = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    Throwable cause = status.getCause();
    return text.replaceFirst("(?s)\\s*Channel Pipeline: .*", "")
        + (cause == null || cause.getMessage() == null ? "" : ": " + cause.getMessage());
  }

  @Override
  public String toString() {
    return source.toString();
  }

  /** Takes no more calls, and closes the connection once the running ones have ended. */
  public void closeWhenIdle() {
    connection.shutdown();
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }
}
