package dev.rowan.raft.ratis;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.TimeDuration;

/**
 * Reflective access to the private parts of Ratis that Rowan's workarounds need. The constructor
 * looks them all up, so that an incompatible version of Ratis fails at startup. Callers must hold
 * the division's lock.
 */
final class RatisInternals {

  private static final String REASON = "Rowan";

  private final Class<?> server = type("impl.RaftServerImpl");
  private final Class<?> role = type("impl.RoleInfo");
  private final Class<?> leader = type("impl.LeaderStateImpl");

  private final Method getRole = method(server, "getRole");
  private final Method startAsPeer = method(server, "startAsPeer", RaftPeerRole.class);
  private final Method transitionRole = method(role, "transitionRole", RaftPeerRole.class);
  private final Method getTimer = method(role, "getFollowerState");
  private final Method startTimer = method(role, "startFollowerState", server, Object.class);
  private final Method stopTimer = method(role, "shutdownFollowerState");
  private final Method getLeader = method(role, "getLeaderState");
  private final Method inStaging = method(leader, "inStagingState");
  private final Method checkStaging = method(leader, "checkStaging");
  private final Method catchUp = method(type("impl.FollowerInfoImpl"), "catchUp");

  private final Field oldSet = field(type("impl.RaftConfigurationImpl"), "oldConf");
  private final Field learners = field(type("impl.PeerConfiguration"), "listeners");
  private final Field timeoutMax = field(type("impl.DivisionPropertiesImpl"), "rpcTimeoutMax");
  private final Field storage = field(type("raftlog.segmented.SegmentedRaftLog"), "storage");

  /** Looks up a class by its name relative to {@code org.apache.ratis.server}. */
  static Class<?> type(String name) {
    try {
      return Class.forName(
          "org.apache.ratis.server." + name, false, RaftServer.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw incompatibleRatis(e.toString());
    }
  }

  private static Method method(Class<?> type, String name, Class<?>... parameters) {
    try {
      Method method = type.getDeclaredMethod(name, parameters);
      method.setAccessible(true);
      return method;
    } catch (NoSuchMethodException e) {
      throw incompatibleRatis(e.toString());
    }
  }

  private static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      throw incompatibleRatis(e.toString());
    }
  }

  static IllegalStateException incompatibleRatis(String what) {
    return new IllegalStateException("Rowan was built for another version of Ratis: " + what);
  }

  private static Object call(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException | IllegalAccessException e) {
      throw new IllegalStateException("Ratis failed in " + method.getName(), e);
    }
  }

  /** Starts a member as a follower after Ratis has left it in the initializing state. */
  void startAsFollower(RaftServer.Division member) {
    var _ = call(startAsPeer, member, RaftPeerRole.FOLLOWER);
  }

  /** Changes a member's role from listener to follower. */
  void becomeFollower(RaftServer.Division member) {
    var _ = call(transitionRole, call(getRole, member), RaftPeerRole.FOLLOWER);
  }

  /** Returns whether a follower's election timer is running. Doesn't require the lock. */
  boolean hasTimer(RaftServer.Division member) {
    return ((Optional<?>) call(getTimer, call(getRole, member))).isPresent();
  }

  void startTimer(RaftServer.Division member) {
    var _ = call(startTimer, call(getRole, member), member, REASON);
  }

  void stopTimer(RaftServer.Division member) {
    var _ = call(stopTimer, call(getRole, member));
  }

  /**
   * Removes promoted members from the old configuration's list of learners. Doesn't require the
   * lock.
   */
  void forgetPromotedLearners(RaftConfiguration members) {
    try {
      Object old = oldSet.get(members);
      if (old != null) {
        Map<?, ?> left = new HashMap<>((Map<?, ?>) learners.get(old));
        members.getCurrentPeers().forEach(voter -> left.remove(voter.getId()));
        learners.set(old, Map.copyOf(left));
      }
    } catch (IllegalAccessException e) {
      throw incompatibleRatis(e.toString());
    }
  }

  /** Sets the upper bound of the random election timeout. Doesn't require the lock. */
  void setTimeoutMax(RaftServer.Division member, Duration max) {
    TimeDuration time = TimeDuration.valueOf(max.toMillis(), TimeUnit.MILLISECONDS);
    // Until it first learns of a leader, Ratis reads this property instead of the field.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        member.getRaftServer().getProperties(), time);
    try {
      timeoutMax.set(member.properties(), time);
    } catch (IllegalAccessException e) {
      throw incompatibleRatis(e.toString());
    }
  }

  /** Sets the storage through which the log saves the term and the vote. */
  void setStorage(RaftServer.Division member, RaftStorage replacement) {
    try {
      storage.set(member.getRaftLog(), replacement);
    } catch (IllegalAccessException e) {
      throw incompatibleRatis(e.toString());
    }
  }

  /** Makes the leader add new learners immediately, however far behind they are. */
  void endStaging(RaftServer.Division member, List<FollowerInfo> learners) {
    Object state = ((Optional<?>) call(getLeader, call(getRole, member))).orElse(null);
    if (state != null) {
      for (FollowerInfo learner : learners) {
        var _ = call(catchUp, learner);
      }
      if ((Boolean) call(inStaging, state)) {
        var _ = call(checkStaging, state);
      }
    }
  }
}
