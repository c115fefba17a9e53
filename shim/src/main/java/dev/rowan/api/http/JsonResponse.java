package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.base.etcd.EtcdError;
import io.grpc.StatusRuntimeException;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A large message that is being sent to an HTTP client. Memory for both the message and its JSON
 * form stays reserved in a budget until this object is released. Only one thread prints the
 * message, but any thread may release it.
 */
final class JsonResponse {
  /**
   * The number of copies of the JSON text in memory: the chunks produced by the printer, and the
   * buffer that is sent.
   */
  private static final int TEXT_COPIES = 2;

  private static final int CHUNK_BYTES = 64 * 1024;

  private final Message message;
  private final BodyBudget budget;
  private final AtomicLong reservedBytes = new AtomicLong();

  /**
   * Reserves memory for a message that has yet to be printed, and for its shortest possible text.
   * While the message waits, the latter covers the overhead of its objects.
   *
   * @throws StatusRuntimeException if the budget has too little memory left
   */
  JsonResponse(Message message, BodyBudget budget) {
    this.message = message;
    this.budget = budget;
    reserve((1L + TEXT_COPIES) * message.getSerializedSize());
  }

  /**
   * Prints the message as JSON on one line.
   *
   * @throws StatusRuntimeException if the budget has too little memory left
   */
  ByteString print() {
    ByteString.Output text = ByteString.newOutput(CHUNK_BYTES);
    OutputStream counted =
        new OutputStream() {
          @Override
          public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            long excess = (long) text.size() + length - message.getSerializedSize();
            reserve((long) TEXT_COPIES * Math.clamp(excess, 0, length));
            text.write(bytes, offset, length);
          }
        };
    // The writer isn't closed, because closing it after a rejected write would trigger another
    // write.
    Writer writer = new BufferedWriter(new OutputStreamWriter(counted, StandardCharsets.UTF_8));
    try {
      Json.print(message, writer);
      writer.flush();
    } catch (IOException e) {
      throw new IllegalStateException("unexpected failure writing to an in-memory buffer", e);
    }
    return text.toByteString();
  }

  private void reserve(long bytes) {
    if (budget.tryReserve(bytes)) {
      reservedBytes.addAndGet(bytes);
    } else if (reservedBytes.get() + bytes <= budget.bytesMax()) {
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    } else {
      throw EtcdError.JSON_TOO_LARGE.exception();
    }
  }

  void release() {
    budget.release(reservedBytes.getAndSet(0));
  }
}
