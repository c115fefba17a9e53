package dev.rowan.features.history.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;

/** Compresses values in the format of kube-apiserver 1.38. */
public final class Frames {
  private Frames() {}

  public static ByteString stored(ByteString object) {
    return frame(0, object);
  }

  public static ByteString deflated(ByteString object) {
    return deflated(object, object.size());
  }

  static ByteString deflated(ByteString object, long declaredBytes) {
    ByteString.Output body = ByteString.newOutput();
    try (Deflater raw = new Deflater(Deflater.BEST_SPEED, true);
        var out = new DeflaterOutputStream(body, raw)) {
      CodedOutputStream length = CodedOutputStream.newInstance(body);
      length.writeUInt64NoTag(declaredBytes);
      length.flush();
      object.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return frame(1, body.toByteString());
  }

  static ByteString frame(int algorithm, ByteString body) {
    ByteBuffer header = ByteBuffer.allocate(9).order(ByteOrder.LITTLE_ENDIAN);
    header.put(new byte[] {0, 'k', '8', 's', (byte) algorithm});
    var checksum = new CRC32C();
    checksum.update(header.array(), 0, header.position());
    checksum.update(body.toByteArray());
    return ByteString.copyFrom(header.putInt((int) checksum.getValue()).array()).concat(body);
  }
}
