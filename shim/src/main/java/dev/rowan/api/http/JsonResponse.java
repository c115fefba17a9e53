package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Reservation;
import io.grpc.StatusRuntimeException;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * A large message that is being sent to an HTTP client. Memory for both the message and its JSON
 * form stays reserved until this object is released. Only one thread prints the message, but any
 * thread may release it.
 */
final class JsonResponse {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final Message message;
  private final MemoryPool pool;

  /** The message and the chunks of its text. */
  private final Reservation heap;

  /** The copy of the text that is sent. */
  private final Reservation network;

  /**
   * Reserves memory for a message that has yet to be printed, and for its shortest possible text.
   * While the message waits, the latter covers the overhead of its objects.
   *
   * @throws StatusRuntimeException if the pool has too little memory left
   */
  JsonResponse(Message message, MemoryPool pool) {
    this.message = message;
    this.pool = pool;
    this.heap = pool.reservation(Account.DOCUMENTS);
    this.network = pool.reservation(Account.NETWORK);
    reserve(message.getSerializedSize());
  }

  /**
   * Prints the message as JSON on one line.
   *
   * @throws StatusRuntimeException if the pool has too little memory left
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
            reserve(Math.max((long) text.size() + length, message.getSerializedSize()));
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

  private synchronized void reserve(long textBytes) {
    long heapBytes = message.getSerializedSize() + textBytes;
    boolean fits =
        heapBytes <= pool.max(Account.DOCUMENTS) && textBytes <= pool.max(Account.NETWORK) / 2;
    if (!fits || !heap.tryResize(heapBytes) || !network.tryResize(textBytes)) {
      release();
      throw (fits ? EtcdError.TOO_MANY_REQUESTS : EtcdError.JSON_TOO_LARGE).exception();
    }
  }

  synchronized void release() {
    heap.close();
    network.close();
  }
}
