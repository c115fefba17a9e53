package dev.rowan.dialects.postgres;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the array behind a {@link ByteString}. The driver takes a whole column at once, so copying
 * its elements would double the heap that a large deletion needs for its keys.
 */
final class BackingArray extends ByteOutput {
  private final int size;
  private byte @Nullable [] found;

  private BackingArray(int size) {
    this.size = size;
  }

  /** Returns the bytes as an array that must not be modified. It is a copy only if necessary. */
  static byte[] of(ByteString bytes) {
    var output = new BackingArray(bytes.size());
    try {
      UnsafeByteOperations.unsafeWriteTo(bytes, output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return output.found == null ? bytes.toByteArray() : output.found;
  }

  @Override
  public void writeLazy(byte[] array, int offset, int length) {
    if (length == size && length == array.length) {
      found = array;
    }
  }

  @Override
  public void writeLazy(ByteBuffer buffer) {}

  @Override
  public void write(byte value) {}

  @Override
  public void write(byte[] array, int offset, int length) {}

  @Override
  public void write(ByteBuffer buffer) {}
}
