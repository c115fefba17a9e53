package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.RowId;
import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FuzzContract;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyIndex;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks range results against a model of etcd's {@code executeRange}, for a short sequence of
 * revisions. The model takes the visible keys in order, and then filters, sorts and truncates them.
 */
class SelectionFuzzTest extends FuzzContract {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /**
   * The alphabet of the keys. It is small so that keys collide, and it includes the smallest and
   * the largest byte.
   */
  private static final byte[] ALPHABET = {0, 'a', 'b', (byte) 0x80, (byte) 0xff};

  /** All changes keyed by row id, and the keys that are visible after each revision. */
  private record History(
      KeyIndex index, TreeMap<Long, KeyValue> rows, List<TreeMap<ByteString, KeyValue>> states) {}

  @Override
  protected void read(byte[] input) {
    Choices choices = new Choices(input);
    History history = history(choices);
    do {
      RangeRequest request = request(choices, history.states.size());
      assertThat(answer(request, history)).as("%s", request).isEqualTo(model(request, history));
    } while (choices.more());
  }

  private static ByteString key(Choices choices) {
    byte[] key = new byte[choices.below(4)];
    for (int i = 0; i < key.length; i++) {
      key[i] = ALPHABET[choices.below(ALPHABET.length)];
    }
    return ByteString.copyFrom(key);
  }

  private static History history(Choices choices) {
    var history = new History(new KeyIndex(), new TreeMap<>(), new ArrayList<>());
    TreeMap<ByteString, KeyValue> state = new TreeMap<>(ORDER);
    history.states.add(state);
    int revisions = choices.below(40);
    for (int revision = 1; revision <= revisions; revision++) {
      state = new TreeMap<>(state);
      int changes = 1 + choices.below(3);
      for (int sub = 0; sub < changes; sub++) {
        change(choices, history, state, RowId.of(revision, sub));
      }
      history.states.add(state);
      history.index.publish(revision, -1, revision);
    }
    return history;
  }

  private static void change(
      Choices choices, History history, Map<ByteString, KeyValue> state, long id) {
    ByteString key = key(choices);
    KeyValue before = state.get(key);
    if (before != null && choices.yes()) {
      state.remove(key);
      history.index.delete(key.toByteArray(), id);
      return;
    }
    long revision = RowId.revision(id);
    KeyValue put =
        KeyValue.newBuilder()
            .setKey(key)
            .setValue(key(choices))
            .setCreateRevision(before == null ? revision : before.getCreateRevision())
            .setModRevision(revision)
            .setVersion(before == null ? 1 : before.getVersion() + 1)
            .setLease(choices.below(3))
            .build();
    state.put(key, put);
    history.rows.put(id, put);
    history.index.put(key.toByteArray(), id, put.getLease(), put.getValue().size());
  }

  private static RangeRequest request(Choices choices, int states) {
    RangeRequest.Builder request =
        RangeRequest.newBuilder()
            .setKey(key(choices))
            .setRangeEnd(key(choices))
            .setRevision(choices.yes() ? 0 : choices.below(states))
            .setLimit(choices.yes() ? 0 : choices.number())
            .setSortOrder(SortOrder.forNumber(choices.below(3)))
            .setSortTarget(SortTarget.forNumber(choices.below(5)))
            .setKeysOnly(choices.below(4) == 1)
            .setCountOnly(choices.below(8) == 1);
    if (choices.below(4) == 1) {
      request
          .setMinModRevision(choices.below(10))
          .setMaxModRevision(choices.below(40))
          .setMinCreateRevision(choices.below(10))
          .setMaxCreateRevision(choices.below(40));
    }
    return request.build();
  }

  private static RangeResponse answer(RangeRequest request, History history) {
    Selection selection =
        Selection.of(
            request,
            history.index.view(),
            history.states.size() - 1,
            -1,
            new Selection.Room(Long.MAX_VALUE, false));
    @Nullable KeyValue[] values = new KeyValue[selection.refs().count()];
    for (int i = 0; i < values.length; i++) {
      values[i] = history.rows.get(selection.refs().id(i));
    }
    return selection.buildResponse(values).build();
  }

  private static RangeResponse model(RangeRequest request, History history) {
    int newest = history.states.size() - 1;
    int revision = request.getRevision() > 0 ? (int) request.getRevision() : newest;
    List<KeyValue> found = new ArrayList<>();
    for (KeyValue kv : history.states.get(revision).values()) {
      if (inRange(kv.getKey(), request)) {
        found.add(kv);
      }
    }
    RangeResponse.Builder response = RangeResponse.newBuilder().setCount(found.size());
    if (request.getCountOnly()) {
      return response.build();
    }
    long limit = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    if (request.getSortOrder() == SortOrder.NONE && !filtered(request) && limit < found.size()) {
      found = new ArrayList<>(found.subList(0, (int) limit + 1));
    }
    found.removeIf(kv -> !passes(kv, request));
    Comparator<KeyValue> order = order(request.getSortTarget());
    found.sort(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
    if (found.size() > limit) {
      response.setMore(true);
      found = found.subList(0, (int) limit);
    }
    found.forEach(kv -> response.addKvs(asInResponse(kv, request)));
    return response.build();
  }

  private static boolean inRange(ByteString key, RangeRequest request) {
    ByteString end = request.getRangeEnd();
    if (end.isEmpty()) {
      return key.equals(request.getKey());
    }
    boolean open = end.equals(ByteString.copyFrom(new byte[1]));
    return ORDER.compare(request.getKey(), key) <= 0 && (open || ORDER.compare(key, end) < 0);
  }

  private static boolean filtered(RangeRequest request) {
    return request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0;
  }

  private static boolean passes(KeyValue kv, RangeRequest request) {
    long modMax = request.getMaxModRevision() == 0 ? Long.MAX_VALUE : request.getMaxModRevision();
    long createMax =
        request.getMaxCreateRevision() == 0 ? Long.MAX_VALUE : request.getMaxCreateRevision();
    return kv.getModRevision() >= request.getMinModRevision()
        && kv.getModRevision() <= modMax
        && kv.getCreateRevision() >= request.getMinCreateRevision()
        && kv.getCreateRevision() <= createMax;
  }

  private static Comparator<KeyValue> order(SortTarget target) {
    return switch (target) {
      case KEY -> Comparator.comparing(KeyValue::getKey, ORDER);
      case VALUE -> Comparator.comparing(KeyValue::getValue, ORDER);
      case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
      case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
      case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
      case UNRECOGNIZED -> throw new IllegalArgumentException(target.name());
    };
  }

  /**
   * Returns the key-value pair as it appears in the response. A keys-only request omits the value.
   * It also omits the lease, unless the request sorts by value.
   */
  private static KeyValue asInResponse(KeyValue kv, RangeRequest request) {
    if (!request.getKeysOnly()) {
      return kv;
    }
    KeyValue.Builder key = kv.toBuilder().clearValue();
    return request.getSortTarget() == SortTarget.VALUE ? key.build() : key.clearLease().build();
  }
}
