package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Pools;
import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FuzzContract;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.MemberUpdateRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import io.grpc.StatusException;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/** Fuzzes the JSON gateway's parsing with request bodies that are split into arbitrary chunks. */
class JsonFuzzTest extends FuzzContract {
  private static final int BYTES_MAX = 8 * 1024;

  private static final List<Message> MESSAGES =
      List.of(
          RangeRequest.getDefaultInstance(),
          PutRequest.getDefaultInstance(),
          TxnRequest.getDefaultInstance(),
          WatchRequest.getDefaultInstance(),
          MemberUpdateRequest.getDefaultInstance(),
          AuthRoleGrantPermissionRequest.getDefaultInstance());

  @Override
  protected List<byte[]> samples() {
    return texts(
        """
        {"key":"Zm9v","range_end":"AA==","limit":"10","sort_order":"DESCEND","keys_only":true}\
        """,
        """
        {"key":"Zm9v","value":"YmFy","lease":77,"prev_kv":false} {"key":"\\u005a\\"}"}\
        """,
        """
        {"compare":[{"target":"VERSION","key":"Zm9v","version":"-1","result":1}],
         "success":[{"request_put":{"key":"Zm9v"}},{"request_txn":{"failure":[]}}]}\
        """,
        """
        {"create_request":{"key":"Zm9v","filters":["NOPUT"],"watch_id":1e3}}\t{"cancel_request":{}}\
        """,
        """
        {"ID":"12966031952838966607","peerURLs":["http://é:2380"]}{"ID":1.5E2}\
        """,
        """
        {"name":"r","perm":{"permType":"READWRITE","key":"a","range_end":null}}\
        """);
  }

  @Override
  protected List<String> tokens() {
    return List.of(
        "{",
        "}",
        "[",
        "]",
        "\"",
        "\\",
        ",",
        ":",
        "null",
        "{}",
        "\\ud800",
        "\"ID\":",
        "\"limit\":",
        "1e999999999",
        "-1E-999999999",
        "0.1",
        "NaN",
        "{\"request_txn\":",
        "[[[[[[[[[[[[[[[[",
        "{\"success\":[{\"request_txn\":",
        "\"@type\":",
        "\n");
  }

  @Override
  protected void read(byte[] input) {
    List<Object> whole = objects(input, new Choices(new byte[0]));
    assertThat(objects(input, new Choices(input))).isEqualTo(whole);
    for (Object found : whole) {
      if (found instanceof ByteString object) {
        MESSAGES.forEach(message -> parse(object, message));
      }
    }
  }

  /**
   * Returns the JSON objects in a body, followed by one element for the outcome. If the body was
   * rejected, the outcome is the status code. Otherwise it is a boolean that is true for an
   * incomplete body.
   */
  private static List<Object> objects(byte[] body, Choices cuts) {
    List<Object> found = new ArrayList<>();
    MemoryPool budget = Pools.leaving(Account.BODIES, BYTES_MAX);
    JsonObjects objects = new JsonObjects(BYTES_MAX, budget);
    try {
      for (int at = 0; at < body.length; ) {
        int size = cuts.more() ? Math.min(body.length - at, cuts.below(64)) : body.length - at;
        objects.add(Unpooled.wrappedBuffer(body, at, size));
        at += size;
        for (ByteString next = objects.next(); next != null; next = objects.next()) {
          found.add(next);
        }
      }
      found.add(objects.inObject());
    } catch (StatusException e) {
      found.add(e.getStatus().getCode());
    }
    objects.clear();
    assertThat(budget.tryAdd(Account.BODIES, BYTES_MAX)).isTrue();
    return found;
  }

  private static void parse(ByteString object, Message prototype) {
    try {
      Message message = Json.parse(object, prototype);
      assertThat(Json.parse(ByteString.copyFromUtf8(Json.print(message)), prototype))
          .isEqualTo(message);
    } catch (StatusException e) {
      assertThat(e.getStatus().getDescription()).isNotBlank();
    }
  }
}
