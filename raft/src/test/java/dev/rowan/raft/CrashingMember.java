package dev.rowan.raft;

import com.google.protobuf.ByteString;
import dev.rowan.raft.member.RaftMembers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * A member that runs in its own process, so that a test can kill it. It proposes entries
 * continuously while it is the leader, and prints each entry once it is acknowledged. The arguments
 * are the member's id, a prefix for the entries, a directory, and the ports of all members.
 */
final class CrashingMember {
  private static final int PENDING_MAX = 50;

  private CrashingMember() {}

  /** Lets a thread wait until the member is the leader. */
  private static final class Turn {
    private boolean leads;

    synchronized void leads(boolean now) {
      leads = now;
      notifyAll();
    }

    synchronized void await() throws InterruptedException {
      while (!leads) {
        wait();
      }
    }
  }

  static RaftConfig config(long id, Path directory, int[] ports) {
    List<Peer> peers = new ArrayList<>();
    for (int i = 0; i < ports.length; i++) {
      peers.add(new Peer(i + 1L, "127.0.0.1:" + ports[i], Peer.Role.VOTER));
    }
    return new RaftConfig(
        Cluster.ID,
        id,
        directory.resolve("m" + id),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), ports[(int) id - 1]),
        peers,
        RaftConfig.Start.NEW,
        Cluster.QUICK,
        new RaftConfig.Limits(1 << 20, 1_000, 1 << 24, 500, 100, 1 << 16),
        null);
  }

  public static void main(String[] args) throws Exception {
    long id = Long.parseLong(args[0]);
    Path directory = Path.of(args[2]);
    int[] ports = new int[args.length - 3];
    for (int i = 0; i < ports.length; i++) {
      ports[i] = Integer.parseInt(args[3 + i]);
    }
    Ledger ledger = new Ledger(directory.resolve("ledger" + id));
    Turn turn = new Turn();
    RaftMember member =
        RaftMembers.open(
            config(id, directory, ports),
            ledger,
            (term, leader) -> turn.leads(leader == id),
            new EchoHandler(id));
    Semaphore room = new Semaphore(PENDING_MAX);
    for (int n = 0; ; n++) {
      turn.await();
      room.acquire();
      String text = args[1] + "-" + id + "-" + n;
      var _ =
          member
              .propose(ByteString.copyFromUtf8(text))
              .whenComplete((position, thrown) -> {
                if (thrown == null) {
                  System.out.println(text);
                  System.out.flush();
                }
                room.release();
              });
    }
  }
}
