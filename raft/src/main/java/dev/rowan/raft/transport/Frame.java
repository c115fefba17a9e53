package dev.rowan.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;

/**
 * The format of the frames that members exchange: a 4-byte length of the rest of the frame, a
 * 1-byte kind, an 8-byte call id, and a body. The caller chooses the id, and a reply repeats it so
 * that it can be matched to its call.
 */
public final class Frame {
  /**
   * The first frame on a connection. It contains the magic number, three ids (cluster, caller and
   * called member), and the term of the caller's last forced recovery. The reply contains the
   * called member's entry size limit.
   */
  static final byte HELLO = 1;

  public static final byte VOTE = 2;
  public static final byte APPEND = 3;
  public static final byte SNAPSHOT_NOTICE = 4;
  public static final byte ELECT = 5;

  // Kinds 6, 7, 10 and 22 were in use once, and must not get a new meaning.

  /** Requests the read index from the leader. The body is the caller's term. */
  public static final byte READ_INDEX = 8;

  /** Asks whether the called member is still in the given term, with the caller as its leader. */
  public static final byte CONFIRM = 9;

  public static final byte PING = 11;
  public static final byte SNAPSHOT_OPEN = 12;
  public static final byte SNAPSHOT_READ = 13;

  /** Asks whether the caller has been removed from the cluster. */
  public static final byte MEMBER = 14;

  /** Carries a call made by the application. */
  public static final byte CALL = 15;

  /** Requests the identity of the called member. Sent instead of HELLO. */
  public static final byte DISCOVER = 16;

  /** Asks whether the called member is also without a leader. */
  public static final byte LEADERLESS = 17;

  /**
   * Opens a reverse connection, over which the accepting member makes its calls, starting with
   * HELLO. This frame is sent only in response to UNREACHED. Its body is that of HELLO, followed by
   * whether the connection is for small or large messages.
   */
  static final byte CALL_BACK = 19;

  static final byte REPLY = 20;

  /** A reply that contains an error code and a message. */
  static final byte ERROR = 21;

  /**
   * One part of a reply that doesn't fit into a single frame. More parts follow, and the last one
   * is sent as a REPLY.
   */
  static final byte PART = 23;

  /**
   * Asks the caller to open a reverse connection, because the called member can't dial the caller.
   * A one-way frame whose body says whether the connection is for small or large messages.
   */
  static final byte UNREACHED = 24;

  /**
   * Identifies the protocol and its version. An incompatible change to the frames requires a new
   * number.
   */
  public static final long MAGIC = 0x524F_5741_4E52_0001L;

  /**
   * The reason for refusing a member whose HELLO lacks the term, or whose reply lacks the limit.
   */
  static final String TOO_OLD =
      "one of the two members runs a version of Rowan that is too old for the other. Upgrade all "
          + "members to commit ff004070 first, or stop them all and start the new version";

  private static final int HEAD_BYTES = 1 + Long.BYTES;

  private Frame() {}

  static long number(PeerRoute.Lane lane) {
    return lane == PeerRoute.Lane.SMALL ? 0 : 1;
  }

  static PeerRoute.Lane lane(long number) {
    return number == 0 ? PeerRoute.Lane.SMALL : PeerRoute.Lane.LARGE;
  }

  /** Returns a decoder that rejects frames longer than {@code bytesMax} before reading them. */
  static LengthFieldBasedFrameDecoder decoder(int bytesMax) {
    return new LengthFieldBasedFrameDecoder(bytesMax, 0, Integer.BYTES, 0, Integer.BYTES);
  }

  /** Returns the maximum size of a body that fits into a frame. */
  static int bodyBytesMax(int frameBytesMax) {
    return frameBytesMax - Integer.BYTES - HEAD_BYTES;
  }

  static ByteBuf encode(ByteBufAllocator allocator, byte kind, long call, Payload body) {
    int size = HEAD_BYTES + body.size();
    ByteBuf frame = allocator.ioBuffer(Integer.BYTES + size);
    frame.writeInt(size).writeByte(kind).writeLong(call);
    body.write(frame);
    return frame;
  }
}
