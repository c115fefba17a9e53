package dev.rowan.api.access;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.net.tls.SubjectNames;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.store.Store;
import dev.rowan.store.access.Authenticator;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.Iterator;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Adds the {@link Credentials} of a call to its context, and rejects calls that violate their
 * {@link CallRule}. Every server of etcd's services must use this interceptor, whether it listens
 * on a port or runs in-process. Thread-safe. While auth is disabled, most calls cost only one field
 * read, and the rest also need a lookup in their gRPC headers.
 *
 * <p>With a shared log, this instance may see the writes of other instances half a second late. It
 * therefore catches up before rejecting a call. It also catches up before allowing a call, unless
 * the call is checked again later. A member without a majority can't catch up, so it authorizes
 * maintenance calls based on its local copy of the store.
 */
public final class AuthInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** The header that carries the token in requests to the JSON gateway. */
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";

  /**
   * The header that marks calls from a gateway. The gateway's certificate must not be used as the
   * identity of its clients.
   */
  private static final Metadata.Key<String> GATEWAY =
      Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

  private final Authenticator authenticator;
  private final Store store;
  private final @Nullable LeaderlessGate survivor;
  private final boolean certificatesNameUsers;

  /**
   * Creates the interceptor.
   *
   * @param survivor null unless this instance is a member of a quorum
   * @param certificatesNameUsers whether {@code --client-cert-auth} is set
   */
  public AuthInterceptor(
      Store store, @Nullable LeaderlessGate survivor, boolean certificatesNameUsers) {
    this.store = store;
    this.authenticator = store.authenticator();
    this.survivor = survivor;
    this.certificatesNameUsers = certificatesNameUsers;
  }

  /** Wraps a service so that each of its calls is authorized first. */
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    var guarded = ServerServiceDefinition.builder(service.getServiceDescriptor());
    service.getMethods().forEach(method -> guarded.addMethod(guard(method)));
    return guarded.build();
  }

  private <Q, R> ServerMethodDefinition<Q, R> guard(ServerMethodDefinition<Q, R> method) {
    CallRule rule = CallRule.of(method.getMethodDescriptor().getFullMethodName());
    ServerCallHandler<Q, R> next = method.getServerCallHandler();
    boolean isShortLived = isShortLived(method.getMethodDescriptor());
    return method.withServerCallHandler((call, headers) -> {
      if (isShortLived && authenticator.isCertainlyDisabled()) {
        return next.startCall(call, headers);
      }
      Credentials credentials = credentials(call, headers);
      return new IncomingCall<>(rule, credentials, call, headers, next).start();
    });
  }

  /**
   * Returns whether calls of a method are short-lived. A long-lived call may need its credentials
   * later, if auth is enabled while it is running.
   */
  private static boolean isShortLived(MethodDescriptor<?, ?> method) {
    return method.getType() == MethodType.UNARY
        && String.valueOf(method.getServiceName()).startsWith("etcdserverpb.");
  }

  /** A call that hasn't been passed to its service yet. */
  private final class IncomingCall<Q, R> {
    private final CallRule rule;
    private final Credentials credentials;
    private final ServerCall<Q, R> call;
    private final Metadata headers;
    private final ServerCallHandler<Q, R> next;

    IncomingCall(
        CallRule rule,
        Credentials credentials,
        ServerCall<Q, R> call,
        Metadata headers,
        ServerCallHandler<Q, R> next) {
      this.rule = rule;
      this.credentials = credentials;
      this.call = call;
      this.headers = headers;
      this.next = next;
    }

    ServerCall.Listener<Q> start() {
      boolean mustCatchUp =
          (rule.checkedOnce() && authenticator.shared())
              || authenticator.requiredLogPosition(credentials) > store.view().position();
      return mustCatchUp ? authorizeWhenCurrent() : authorize(!authenticator.shared());
    }

    private ServerCall.Listener<Q> authorizeWhenCurrent() {
      return DeferredCall.start(this::await, call, () -> authorize(true));
    }

    private void await(LinearizableRead read) {
      if (survivor == null || rule != CallRule.ROOT_CHECKED_ONCE) {
        store.whenCurrent(read);
        return;
      }
      // Calls other than Snapshot wait only briefly for a leader, because etcdctl times them out
      // after 5 s. Unlike a snapshot, they need not reflect every acknowledged write.
      boolean snapshot = "Snapshot".equals(call.getMethodDescriptor().getBareMethodName());
      survivor.whenCaughtUpOrLeaderless(snapshot ? LeaderlessGate.SNAPSHOT_ELECTIONS : 1, read);
    }

    private ServerCall.Listener<Q> authorize(boolean current) {
      try {
        check(rule, credentials);
      } catch (EtcdException rejection) {
        if (!current) {
          return authorizeWhenCurrent();
        }
        call.close(rejection.error().status(), new Metadata());
        return new ServerCall.Listener<>() {};
      }
      ServerCall.Listener<Q> listener =
          credentials == Credentials.NONE
              ? next.startCall(call, headers)
              : Contexts.interceptCall(credentials.inContext(), call, headers, next);
      return rule == CallRule.ALARM ? new AlarmCall<>(listener, call, credentials) : listener;
    }
  }

  private void check(CallRule rule, Credentials credentials) {

    if (rule == CallRule.CHECKED_LATER || rule == CallRule.ALARM || !authenticator.enabled()) {
      return;
    }

    if (rule == CallRule.USER) {
      authenticator.requireUser(credentials);
    } else {
      authenticator.requireRoot(credentials);
    }
  }

  /** Authorizes an Alarm call, whose rule depends on the action in the request. */
  private final class AlarmCall<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final Credentials credentials;
    private boolean rejected;

    AlarmCall(ServerCall.Listener<Q> listener, ServerCall<Q, ?> call, Credentials credentials) {
      super(listener);
      this.call = call;
      this.credentials = credentials;
    }

    @Override
    public void onMessage(Q message) {
      boolean lists = message instanceof AlarmRequest alarm && alarm.getAction() == AlarmAction.GET;
      try {
        check(lists ? CallRule.USER : CallRule.ROOT, credentials);
      } catch (EtcdException rejection) {
        rejected = true;
        call.close(rejection.error().status(), new Metadata());
        return;
      }
      super.onMessage(message);
    }

    @Override
    public void onHalfClose() {
      if (!rejected) {
        super.onHalfClose();
      }
    }
  }

  private Credentials credentials(ServerCall<?, ?> call, Metadata headers) {
    String token = first(headers, TOKEN);
    if (token == null) {
      token = first(headers, AUTHORIZATION);
    }
    if (token != null) {
      return Credentials.ofToken(
          token.startsWith(BEARER) ? token.substring(BEARER.length()) : token);
    }
    SSLSession session =
        certificatesNameUsers ? call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) : null;
    if (session != null && !headers.containsKey(GATEWAY)) {
      return Credentials.ofCertificate(() -> SubjectNames.commonName(session));
    }
    return ForwardedCredentials.in(headers);
  }

  private static @Nullable String first(Metadata headers, Metadata.Key<String> key) {
    Iterable<String> values = headers.getAll(key);
    Iterator<String> each = values == null ? null : values.iterator();
    return each != null && each.hasNext() ? each.next() : null;
  }
}
