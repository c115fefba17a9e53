package dev.rowan.features.mirror;

import com.google.protobuf.ByteString;
import dev.rowan.api.access.Passwords;
import dev.rowan.api.rpc.AuthService;
import dev.rowan.api.rpc.KvService;
import dev.rowan.api.rpc.LeaseService;
import dev.rowan.api.rpc.MaintenanceService;
import dev.rowan.api.rpc.WatchService;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Snapshots;
import dev.rowan.features.mirror.takeover.TakeoverService;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberListResponse;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.request.Credentials;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors.CheckedForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A store whose gRPC services are served over an in-process transport. */
final class InProcessServer implements AutoCloseable {
  /**
   * The request size limit, which is small so that the source sends fragmented watch responses. The
   * configuration also allows leases as short as one second.
   */
  private static final int REQUEST_BYTES_MAX = 1024;

  static final StoreConfig CONFIG =
      new StoreConfig(
          Duration.ofSeconds(30),
          Duration.ZERO,
          Duration.ofMinutes(10),
          Duration.ofMinutes(5),
          null,
          new RequestChecks(128, REQUEST_BYTES_MAX, 1),
          0,
          StoreConfig.QuotaPolicy.ALARM,
          StoreConfig.DEFAULTS.compaction(),
          null,
          FailoverConfig.DEFAULTS);

  final Store store;
  final ManagedChannel client;

  /** The client URLs in this store's member list. Every URL leads to this store. */
  volatile List<URI> members = List.of();

  private final String name = InProcessServerBuilder.generateName();
  private final Server server;

  static Store load(RevisionLog log, Host host) throws LogException {
    return Store.load(log, CONFIG, host, new InstanceCluster("default", "", List::of));
  }

  /** Starts and serves a regular, writable store on the given endpoint. */
  static InProcessServer owner(Endpoint endpoint, Host host) throws LogException, IOException {
    Store store = load(endpoint.open(true), host);
    store.start();
    return new InProcessServer(store, endpoint.spoolDirectory(), TakeoverService.absent());
  }

  /** Serves a store that has already been started. */
  InProcessServer(Store store, Path directory, BindableService takeover) throws IOException {
    this.store = store;
    server =
        InProcessServerBuilder.forName(name)
            .addService(new KvService(store))
            .addService(
                WatchService.of(call -> store.watch(Credentials.NONE, REQUEST_BYTES_MAX, call)))
            .addService(new LeaseService(store))
            .addService(new AuthService(store, null, new Passwords(4)))
            .addService(new MaintenanceService(store, new Snapshots(store, directory)))
            .addService(new Members())
            .addService(takeover)
            .build()
            .start();
    client = connect();
  }

  private final class Members extends ClusterGrpc.ClusterImplBase {
    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> reply) {
      var list = MemberListResponse.newBuilder().setHeader(store.identity().header(0));
      members.forEach(url -> list.addMembersBuilder().addClientURLs(url.toString()));
      Replies.respond(reply, list.build());
    }
  }

  ManagedChannel connect(ClientInterceptor... interceptors) {
    return InProcessChannelBuilder.forName(name)
        .intercept(new ShutdownRace())
        .intercept(interceptors)
        .build();
  }

  /**
   * Fails a call with UNAVAILABLE if it starts while its transport terminates, as a network
   * transport does. The in-process transport throws instead, because it has released its executors.
   */
  private static final class ShutdownRace implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new CheckedForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        protected void checkedStart(Listener<R> listener, Metadata headers) {
          try {
            delegate().start(listener, headers);
          } catch (NullPointerException e) {
            throw Status.UNAVAILABLE.withCause(e).asRuntimeException();
          }
        }
      };
    }
  }

  /** Connects as a mirror connects to its source. Any URL leads to this store. */
  LiveEtcd connectAsSource(URI url, ClientInterceptor... interceptors) {
    return LiveEtcd.over(
        new LiveSource(url, null, null, null, null, ByteString.EMPTY), connect(interceptors));
  }

  /** Aborts all calls and stops responding. */
  void stopServing() {
    server.shutdownNow();
  }

  @Override
  public void close() {
    stopServing();
    client.shutdownNow();
    store.close();
  }
}
