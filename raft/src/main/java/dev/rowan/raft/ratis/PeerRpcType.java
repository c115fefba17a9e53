package dev.rowan.raft.ratis;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;

/** Supplies {@link PeerRpc} to Ratis, which instantiates this class by name through reflection. */
public final class PeerRpcType implements RpcType {
  public static final String FACTORY = "rowan.peers";

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return parameters.getNonNull(FACTORY, PeerRpc.class);
  }
}
