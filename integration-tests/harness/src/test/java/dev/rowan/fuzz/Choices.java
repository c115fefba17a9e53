package dev.rowan.fuzz;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * Turns a fuzzer's input into a series of decisions, for targets that don't parse bytes. Once the
 * input is exhausted, every decision is 0.
 */
public final class Choices {
  private final ByteBuffer input;

  public Choices(byte[] input) {
    this.input = ByteBuffer.wrap(input);
  }

  public boolean more() {
    return input.hasRemaining();
  }

  /**
   * Returns a number between 0 (inclusive) and the bound (exclusive). The bound must be at most
   * 256.
   */
  public int below(int bound) {
    return more() ? (input.get() & 0xff) % bound : 0;
  }

  public boolean yes() {
    return below(2) == 1;
  }

  /** Returns an arbitrary number, which is usually small. */
  public long number() {
    return yes() && input.remaining() >= Long.BYTES ? input.getLong() : below(256) - 3;
  }

  /** Returns at most {@code max} bytes. */
  public ByteString bytes(int max) {
    int wanted = below(max + 1);
    int size = Math.min(input.remaining(), wanted);
    ByteString bytes = ByteString.copyFrom(input.slice(input.position(), size));
    input.position(input.position() + size);
    return bytes;
  }
}
