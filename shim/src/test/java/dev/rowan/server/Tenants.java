package dev.rowan.server;

import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** A server inside the test's process, and a client for the keys of its tenants. */
final class Tenants implements AutoCloseable {
  private final EmbeddedRowan server;
  private final LiveEtcd client;

  Tenants(Path directory, String... flags) throws CommandException {
    server = SingleServer.start(directory, flags);
    client = LiveEtcd.connect(source());
  }

  LiveSource source() {
    return new LiveSource(server.clientUrl(), null, null, null, null, ByteString.EMPTY);
  }

  String url() {
    return server.clientUrl().toString();
  }

  /** Runs a command against this server. */
  Commands.Output run(String... arguments) {
    return Commands.run(ObjectArrays.concat(arguments, "--endpoints=" + url()));
  }

  LiveEtcd client() {
    return client;
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(client.channel());
  }

  void put(String key, String value) {
    put(key, value, 0);
  }

  void put(String key, String value, long lease) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    var _ = kv().put(put.setValue(ByteString.copyFromUtf8(value)).setLease(lease).build());
  }

  void delete(String key) {
    var _ =
        kv().deleteRange(
                DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  void revoke(long lease) {
    var _ =
        LeaseGrpc.newBlockingStub(client.channel())
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  void compact() {
    var _ =
        kv().compact(
                CompactionRequest.newBuilder().setRevision(revision()).setPhysical(true).build());
  }

  long revision() {
    return range("/none/").getHeader().getRevision();
  }

  RangeResponse range(String prefix) {
    ByteString key = ByteString.copyFromUtf8(prefix);
    return client.range(
        RangeRequest.newBuilder().setKey(key).setRangeEnd(KeyRange.endOf(key)).build());
  }

  /** Returns the values under a prefix, by the rest of their keys. */
  Map<String, String> values(String prefix) {
    Map<String, String> values = new TreeMap<>();
    for (KeyValue kv : range(prefix).getKvsList()) {
      values.put(
          kv.getKey().toStringUtf8().substring(prefix.length()), kv.getValue().toStringUtf8());
    }
    return values;
  }

  /** Returns the TTL with which the lease of a key was granted. */
  long leaseSeconds(String key) {
    return client.grantedSeconds(range(key).getKvs(0).getLease());
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}
