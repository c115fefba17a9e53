package dev.rowan.fuzz;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * Turns an input into decisions, for targets that take no bytes. After the end of the input, all
 * are 0.
 */
public final class Choices {
  private final ByteBuffer input;

  public Choices(byte[] input) {
    this.input = ByteBuffer.wrap(input);
  }

  public boolean more() {
    return input.hasRemaining();
  }

  /** Returns a number from 0 to below a bound, which is 256 at most. */
  public int below(int bound) {
    return more() ? (input.get() & 0xff) % bound : 0;
  }

  public boolean yes() {
    return below(2) == 1;
  }

  /** Returns any number, usually a small one. */
  public long number() {
    return yes() && input.remaining() >= Long.BYTES ? input.getLong() : below(256) - 3;
  }

  /** Returns bytes, {@code max} at most. */
  public ByteString bytes(int max) {
    int wanted = below(max + 1);
    int size = Math.min(input.remaining(), wanted);
    ByteString bytes = ByteString.copyFrom(input.slice(input.position(), size));
    input.position(input.position() + size);
    return bytes;
  }
}
