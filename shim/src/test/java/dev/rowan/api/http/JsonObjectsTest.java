package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.Pools;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class JsonObjectsTest {
  private static final String BODY =
      " {\"a\":\"}{\\\"\\\\\"}\n\t{}{\"b\":{\"c\":[{},{\"d\":\"\\u007d\"}]}} {\"é\":\"{\"}\r\n";

  private static final List<String> OBJECTS =
      List.of(
          "{\"a\":\"}{\\\"\\\\\"}",
          "{}",
          "{\"b\":{\"c\":[{},{\"d\":\"\\u007d\"}]}}",
          "{\"é\":\"{\"}");

  /** H-6: a body may contain several messages, and may be split into chunks at any position. */
  @Test
  void sameObjectsAreFoundWhereverBodyIsSplit() throws StatusException {
    byte[] body = BODY.getBytes(StandardCharsets.UTF_8);
    for (int first = 0; first <= body.length; first++) {
      for (int second = first; second <= body.length; second++) {
        var objects = new JsonObjects(body.length, Pools.leaving(Account.BODIES, 1 << 20));
        List<String> found = new ArrayList<>();
        feed(objects, Arrays.copyOfRange(body, 0, first), found);
        feed(objects, Arrays.copyOfRange(body, first, second), found);
        feed(objects, Arrays.copyOfRange(body, second, body.length), found);

        assertThat(found).isEqualTo(OBJECTS);
        assertThat(objects.inObject()).isFalse();
      }
    }
  }

  @Test
  void streamMayExceedSizeLimitOfSingleObject() throws StatusException {
    var objects = new JsonObjects(64, Pools.leaving(Account.BODIES, 1 << 20));
    List<String> found = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      feed(objects, ("{\"n\":" + i + "}").getBytes(StandardCharsets.UTF_8), found);
    }

    assertThat(found).hasSize(1000).endsWith("{\"n\":999}");
  }

  /**
   * All request bodies share one memory budget, because a body is read before its client is
   * authenticated.
   */
  @Test
  void bodyIsRejectedWhileSharedMemoryBudgetIsExhausted() throws StatusException {
    var budget = Pools.leaving(Account.BODIES, 10_000);
    var first = new JsonObjects(20_000, budget);
    var second = new JsonObjects(20_000, budget);
    first.add(Unpooled.wrappedBuffer(new byte[9_000]));

    assertThatThrownBy(() -> second.add(Unpooled.wrappedBuffer(new byte[9_000])))
        .extracting(e -> Status.fromThrowable(e).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);

    first.clear();
    second.add(Unpooled.wrappedBuffer(new byte[9_000]));
  }

  @Test
  void objectWithTooManyValuesIsRejected() throws StatusException {
    var objects = new JsonObjects(1 << 20, Pools.leaving(Account.BODIES, 1 << 21));
    String body = "{\"x\":[" + "{},".repeat(60_000) + "{}]}";
    objects.add(Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));

    assertThatThrownBy(objects::next)
        .extracting(e -> Status.fromThrowable(e).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void unterminatedObjectIsRejectedAtSizeLimit() throws StatusException {
    var objects = new JsonObjects(5000, Pools.leaving(Account.BODIES, 1 << 20));
    objects.add(Unpooled.wrappedBuffer(new byte[4000]));

    assertThatThrownBy(() -> objects.add(Unpooled.wrappedBuffer(new byte[1001])))
        .extracting(e -> Status.fromThrowable(e).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void topLevelValueOtherThanObjectIsRejected() throws StatusException {
    for (String body : List.of("5", "null", "[]", "\"{}\"", "x", "{} }")) {
      var objects = new JsonObjects(100, Pools.leaving(Account.BODIES, 1 << 20));
      objects.add(Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));

      assertThatThrownBy(
              () -> {
                while (objects.next() != null) {
                  // Valid objects are skipped until the error is reached.
                }
              })
          .as(body)
          .extracting(e -> Status.fromThrowable(e).getCode())
          .isEqualTo(Status.Code.INVALID_ARGUMENT);
    }
  }

  @Test
  void partialObjectIsReportedAsIncomplete() throws StatusException {
    var objects = new JsonObjects(100, Pools.leaving(Account.BODIES, 1 << 20));
    objects.add(Unpooled.copiedBuffer("{\"a\":1", StandardCharsets.UTF_8));

    assertThat(objects.next()).isNull();
    assertThat(objects.inObject()).isTrue();
  }

  private static void feed(JsonObjects objects, byte[] piece, List<String> found)
      throws StatusException {
    objects.add(Unpooled.wrappedBuffer(piece));
    for (ByteString next = objects.next(); next != null; next = objects.next()) {
      found.add(next.toStringUtf8());
    }
  }
}
