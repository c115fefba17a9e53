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
 * A large message on its way to an HTTP client. It takes memory from a budget for the message and
 * for its JSON, until it is released. One thread prints it, and any thread may release it.
 */
final class JsonAnswer {
  /** Copies of the text: one in pieces while it is printed, and one that is sent. */
  private static final int TEXT_COPIES = 2;

  private static final int PIECE_BYTES = 64 * 1024;

  private final Message message;
  private final BodyBudget budget;
  private final AtomicLong taken = new AtomicLong();

  /**
   * Reserves memory for a message that waits to be printed.
   *
   * @throws StatusRuntimeException if there is too little
   */
  JsonAnswer(Message message, BodyBudget budget) {
    this.message = message;
    this.budget = budget;
    take(message.getSerializedSize());
  }

  /**
   * Prints the message as JSON on one line.
   *
   * @throws StatusRuntimeException if there is too little memory
   */
  ByteString print() {
    ByteString.Output text = ByteString.newOutput(PIECE_BYTES);
    OutputStream counted =
        new OutputStream() {
          @Override
          public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            take((long) TEXT_COPIES * length);
            text.write(bytes, offset, length);
          }
        };
    // Not closed after a rejection, because closing would write again.
    Writer writer = new BufferedWriter(new OutputStreamWriter(counted, StandardCharsets.UTF_8));
    try {
      Json.print(message, writer);
      writer.flush();
    } catch (IOException e) {
      throw new IllegalStateException("memory does not fail to be written", e);
    }
    return text.toByteString();
  }

  private void take(long bytes) {
    if (budget.take(bytes)) {
      taken.addAndGet(bytes);
    } else if (taken.get() + bytes <= budget.bytesMax()) {
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    } else {
      throw EtcdError.JSON_TOO_LARGE.exception();
    }
  }

  void release() {
    budget.giveBack(taken.getAndSet(0));
  }
}
