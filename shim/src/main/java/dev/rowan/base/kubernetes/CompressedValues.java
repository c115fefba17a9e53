package dev.rowan.base.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Unpacks the values that kube-apiserver writes with {@code --storage-compression-config}. Such a
 * value has a header with a magic number, the algorithm and a checksum. The object follows either
 * unchanged, or as its length and a raw DEFLATE stream.
 */
final class CompressedValues {
  static final ByteString MAGIC = ByteString.copyFrom(new byte[] {0, 'k', '8', 's'});

  /** The maximum size of an object after decompression. kube-apiserver's limit is 64 KiB lower. */
  static final int OBJECT_BYTES_MAX = 1536 << 10;

  private static final int HEADER_BYTES = 9;
  private static final byte STORED = 0;
  private static final byte DEFLATE = 1;

  private CompressedValues() {}

  /**
   * Returns the object in a compressed value. Returns the value itself if it isn't compressed, is
   * damaged, has an unknown algorithm or exceeds the limit.
   */
  static ByteString unpack(ByteString value) {
    if (!value.startsWith(MAGIC) || value.size() < HEADER_BYTES) {
      return value;
    }
    ByteString body = value.substring(HEADER_BYTES);
    try {
      return switch (value.byteAt(MAGIC.size())) {
        case STORED -> body;
        case DEFLATE -> inflate(body);
        default -> value;
      };
    } catch (IOException | DataFormatException e) {
      return value;
    }
  }

  private static ByteString inflate(ByteString body) throws IOException, DataFormatException {
    CodedInputStream header = body.newCodedInput();
    long size = header.readRawVarint64();
    if (size < 0 || size > OBJECT_BYTES_MAX) {
      throw new DataFormatException("the object is too large");
    }
    byte[] object = new byte[(int) size];
    try (Inflater inflater = new Inflater(true)) {
      inflater.setInput(body.substring(header.getTotalBytesRead()).asReadOnlyByteBuffer());
      if (inflater.inflate(object) < size || !inflater.finished()) {
        throw new DataFormatException("the object doesn't have the declared size");
      }
    }
    return UnsafeByteOperations.unsafeWrap(object);
  }
}
