package dev.rowan.net.client;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.grpc.HostChannels;
import dev.rowan.net.grpc.UnixSockets;
import dev.rowan.net.tls.AllowedCertificates;
import dev.rowan.pem.PemFiles;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.rowanpb.DiagnosticsGrpc;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.proto.rowanpb.ServerStatusRequest;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** A connection to a running etcd or Rowan server. Thread-safe. */
public final class LiveEtcd implements AutoCloseable {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** The timeout for calls that don't read the whole store. */
  private static final int CALL_SECONDS = 60;

  /** The timeout for checking whether a server is reachable. */
  private static final int RESPONSE_SECONDS = 5;

  private static final int HASH_MINUTES = 30;

  /**
   * The interval between keepalive pings, which detect a lost connection. etcd allows at most one
   * ping every five seconds.
   */
  private static final int PING_SECONDS = 30;

  private static final Pattern FAILED_CHECK = Pattern.compile("serializable_read failed: (.+)");

  private final LiveSource source;
  private final ManagedChannel connection;

  /** The channel for calls. If a user is configured, it adds the user's token to each call. */
  private volatile Channel channel;

  private LiveEtcd(LiveSource source, ManagedChannel connection, Channel channel) {
    this.source = source;
    this.connection = connection;
    this.channel = channel;
  }

  /** Connects, and logs in if a user is configured. */
  public static LiveEtcd connect(LiveSource source) throws CommandException {
    return connect(source, callDeadline());
  }

  /** Like {@link #connect(LiveSource)}, with a deadline for the login. */
  public static LiveEtcd connect(LiveSource source, Deadline deadline) throws CommandException {
    var builder =
        source.isUnixSocket()
            ? UnixSockets.channelTo(source.endpoint(), credentials(source))
            : HostChannels.to(new HostPort(source.host(), source.port()), credentials(source));
    ManagedChannel connection =
        builder
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .build();
    try {
      return new LiveEtcd(source, connection, loggedIn(source, connection, deadline));
    } catch (StatusRuntimeException e) {
      connection.shutdownNow();
      throw failed(source, "logging in", e);
    }
  }

  /** Connects to the first of the given servers that responds. */
  public static LiveEtcd connectAny(List<LiveSource> servers) throws CommandException {
    CommandException failure = new CommandException("no server was specified");
    for (LiveSource server : servers) {
      try {
        LiveEtcd connected = connect(server);
        if (servers.size() == 1 || connected.isResponsive()) {
          return connected;
        }
        connected.close();
        failure = new CommandException(server + " does not respond");
      } catch (CommandException e) {
        failure = e;
      }
    }
    throw failure;
  }

  /** Wraps an existing connection that needs no login, such as an in-process connection. */
  public static LiveEtcd over(LiveSource source, ManagedChannel connection) {
    return new LiveEtcd(source, connection, connection);
  }

  private static ChannelCredentials credentials(LiveSource source) throws CommandException {
    if (!source.usesTls()) {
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

  /**
   * Returns the stage that a Rowan server has reached in its startup, such as "waiting for the
   * database". A starting server responds only over HTTP.
   *
   * @return null if the server has started, doesn't respond, or is on a Unix socket, which Java's
   *     HTTP client doesn't support
   */
  public static @Nullable String startupStage(LiveSource source, Duration timeout)
      throws CommandException {
    if (source.isUnixSocket()) {
      return null;
    }
    try {
      String page =
          source.endpoint().getScheme()
              + "://"
              + new HostPort(source.host(), source.port())
              + "/readyz/serializable_read";
      var http = (HttpURLConnection) URI.create(page).toURL().openConnection(Proxy.NO_PROXY);
      if (http instanceof HttpsURLConnection https
          && credentials(source) instanceof TlsChannelCredentials tls) {
        SSLContext context = SSLContext.getInstance("TLS");
        List<KeyManager> keys = Objects.requireNonNullElse(tls.getKeyManagers(), List.of());
        context.init(
            keys.toArray(KeyManager[]::new),
            tls.getTrustManagers().toArray(TrustManager[]::new),
            null);
        https.setSSLSocketFactory(context.getSocketFactory());
      }
      int millis = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
      http.setConnectTimeout(millis);
      http.setReadTimeout(millis);
      if (http.getResponseCode() != HttpURLConnection.HTTP_UNAVAILABLE) {
        return null;
      }
      try (InputStream body = http.getErrorStream()) {
        Matcher failure =
            FAILED_CHECK.matcher(
                body == null ? "" : new String(body.readNBytes(1024), StandardCharsets.UTF_8));
        return failure.find() ? failure.group(1) : null;
      }
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      // The gRPC call that follows reports the same failure in more detail.
      return null;
    }
  }

  private static Deadline callDeadline() {
    return Deadline.after(CALL_SECONDS, TimeUnit.SECONDS);
  }

  private static Channel loggedIn(LiveSource source, ManagedChannel connection, Deadline deadline) {
    String user = source.user();
    if (user == null) {
      return connection;
    }
    String[] parts = user.split(":", 2);
    String token =
        AuthGrpc.newBlockingStub(connection)
            .withDeadline(deadline)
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

  /** Returns the channel with the current token. May be called from any thread. */
  public Channel channel() {
    return channel;
  }

  /** Returns whether the server responds within a short timeout. */
  public boolean isResponsive() {
    try {
      var _ =
          MaintenanceGrpc.newBlockingStub(connection)
              .withDeadlineAfter(RESPONSE_SECONDS, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance());
      return true;
    } catch (StatusRuntimeException e) {
      // An error such as "permission denied" also shows that the server is reachable.
      return e.getStatus().getCode() != Status.Code.UNAVAILABLE
          && e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED;
    }
  }

  /**
   * Returns whether the connection is established, so that a call would be sent immediately. May be
   * called from any thread.
   */
  public boolean isConnected() {
    return connection.getState(false) == ConnectivityState.READY;
  }

  public RangeResponse range(RangeRequest request) {
    return call(on ->
        KVGrpc.newBlockingStub(on)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .range(request));
  }

  /**
   * Returns the TTL with which a lease was granted, or 0 if it has expired. kine doesn't support
   * this query, but its lease IDs are their TTLs.
   */
  public long grantedSeconds(long lease) {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
    try {
      LeaseTimeToLiveResponse found =
          call(on ->
              LeaseGrpc.newBlockingStub(on)
                  .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                  .leaseTimeToLive(request));
      return found.getTTL() < 0 ? 0 : found.getGrantedTTL();
    } catch (StatusRuntimeException e) {
      if (isUnsupported(e.getStatus())) {
        return lease;
      }
      throw e;
    }
  }

  /** Grants a lease, and returns its ID. */
  public long grant(long seconds) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
    return call(on ->
            LeaseGrpc.newBlockingStub(on)
                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                .leaseGrant(request))
        .getID();
  }

  public TxnResponse txn(TxnRequest txn) {
    return call(on ->
        KVGrpc.newBlockingStub(on).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS).txn(txn));
  }

  /** Returns a Rowan server's status, as far as the user may see it. */
  public ServerStatus diagnose() {
    return call(on ->
        DiagnosticsGrpc.newBlockingStub(on)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .status(ServerStatusRequest.getDefaultInstance()));
  }

  /** Executes an operation if a key still has the given mod revision, which is 0 for no key. */
  public TxnResponse ifUnchanged(ByteString key, long modRevision, RequestOp operation) {
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(key)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(modRevision))
            .addSuccess(operation)
            .build();
    return txn(txn);
  }

  /** Requests a snapshot, which the caller then reads in chunks. */
  public BlockingClientCall<?, SnapshotResponse> snapshot() {
    return MaintenanceGrpc.newBlockingV2Stub(channel)
        .snapshot(SnapshotRequest.getDefaultInstance());
  }

  /** Calls HashKV, which makes etcd read its whole store. */
  public HashKVResponse hash(long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return call(on ->
        MaintenanceGrpc.newBlockingStub(on)
            .withDeadlineAfter(HASH_MINUTES, TimeUnit.MINUTES)
            .hashKV(request));
  }

  /**
   * Runs a call. If the token has expired, logs in again and retries, because an import may take
   * hours.
   */
  public <R> R call(Function<Channel, R> call) {
    try {
      return call.apply(channel);
    } catch (StatusRuntimeException e) {
      if (source.user() == null || !isTokenInvalid(e.getStatus())) {
        throw e;
      }
      channel = loggedIn(source, connection, callDeadline());
      return call.apply(channel);
    }
  }

  /**
   * Returns whether the status means that the token is invalid, because it has expired or the users
   * have changed. etcd's client uses the same test.
   */
  private static boolean isTokenInvalid(Status status) {
    String text = String.valueOf(status.getDescription());
    return status.getCode() == Status.Code.UNAUTHENTICATED
        || text.equals(EtcdError.AUTH_OLD_REVISION.text())
        || text.equals(EtcdError.USER_EMPTY.text());
  }

  /**
   * Returns whether the status means that the server doesn't support the call. kine has no
   * dedicated status code for this, so the message is checked too.
   */
  public static boolean isUnsupported(Status status) {
    String text = String.valueOf(status.getDescription());
    return status.getCode() == Status.Code.UNIMPLEMENTED
        || (status.getCode() == Status.Code.UNKNOWN && text.contains("not supported"));
  }

  /** Returns an exception that describes a failure to the user. */
  public CommandException failed(String doing, Exception e) {
    return failed(source, doing, e);
  }

  private static CommandException failed(LiveSource source, String doing, Exception e) {
    String why = describe(e);
    String advice = why.equals(EtcdError.USER_EMPTY.text()) ? ". Specify a user with --user" : "";
    return new CommandException(doing + " at " + source + ": " + why + advice, e);
  }

  /** Describes the failure of a call in a few words. */
  public static String describe(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    String text = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && text.startsWith("CallOptions")) {
      return "the server didn't respond in time";
    }
    Throwable cause = status.getCause();
    return text.replaceFirst("(?s)\\s*Channel Pipeline: .*", "")
        + (cause == null || cause.getMessage() == null ? "" : ": " + cause.getMessage());
  }

  @Override
  public String toString() {
    return source.toString();
  }

  /** Rejects new calls, and closes the connection once the calls in progress have finished. */
  public void closeWhenIdle() {
    connection.shutdown();
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }
}
