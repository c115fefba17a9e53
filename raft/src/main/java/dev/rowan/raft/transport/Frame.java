package dev.rowan.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;

/**
 * The frames between members: 4 bytes with the length of the rest, 1 byte with the kind, 8 bytes
 * with the call's number, and a body. A reply has the number of its call.
 */
public final class Frame {
  /**
   * The first frame of a connection: magic, cluster, calling member, called member, and the term of
   * the caller's last forced recovery. The reply is the size of the largest entry that the called
   * member accepts. Older versions send neither the term nor the size.
   */
  static final byte HELLO = 1;

  public static final byte VOTE = 2;
  public static final byte APPEND = 3;
  public static final byte SNAPSHOT_NOTICE = 4;
  public static final byte ELECT = 5;

  /** One-way, from members of older versions: begins a stream of proposals. */
  public static final byte STREAM = 6;

  /** One-way, from members of older versions: a header and a proposal. */
  public static final byte PROPOSE = 7;

  /**
   * Requests the read index from the leader. The body is the caller's term; version 0.1 sends none.
   */
  public static final byte READ_INDEX = 8;

  /** Whether the called member is still in this term, with the caller as its leader. */
  public static final byte CONFIRM = 9;

  // Older versions use 10. Their leader repeats a change of members that was refused.
  public static final byte PING = 11;
  public static final byte SNAPSHOT_OPEN = 12;
  public static final byte SNAPSHOT_READ = 13;

  /** Whether the others removed the caller. */
  public static final byte MEMBER = 14;

  /** A call of the application. */
  public static final byte CALL = 15;

  /** Instead of HELLO: requests the identity of the called member. */
  public static final byte DISCOVER = 16;

  /** Whether the called member has no leader either. */
  public static final byte LEADERLESS = 17;

  /**
   * Instead of HELLO, with a lane after its body: the called member makes the calls over this
   * connection, beginning with HELLO. Only sent after UNREACHED.
   */
  static final byte CALL_BACK = 19;

  static final byte REPLY = 20;

  /** A reply with a code and a text. */
  static final byte ERROR = 21;

  /** One-way, to members of older versions: rejects the rest of the stream with this number. */
  static final byte REFUSED = 22;

  /** A part of a reply that is longer than a frame. Others follow, and the last one is a REPLY. */
  static final byte PART = 23;

  /**
   * One-way, with a lane: the caller can't be dialled, and must call back. Members of older
   * versions ignore this frame, because no call has the number 0.
   */
  static final byte UNREACHED = 24;

  /** Protocol and version. An incompatible change of the frames needs another number. */
  public static final long MAGIC = 0x524F_5741_4E52_0001L;

  private static final int HEAD_BYTES = 1 + Long.BYTES;

  private Frame() {}

  static long number(PeerRoute.Lane lane) {
    return lane == PeerRoute.Lane.SMALL ? 0 : 1;
  }

  static PeerRoute.Lane lane(long number) {
    return number == 0 ? PeerRoute.Lane.SMALL : PeerRoute.Lane.LARGE;
  }

  /** A decoder that rejects longer frames before it reads them. */
  static LengthFieldBasedFrameDecoder decoder(int bytesMax) {
    return new LengthFieldBasedFrameDecoder(bytesMax, 0, Integer.BYTES, 0, Integer.BYTES);
  }

  /** Most bytes of a body in a frame. */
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
