package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.index.KeyIndexView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which rows a read asks the log for. */
final class FewerQueriesTest {
  private static final int KEYS = 20;
  private static final Selection.Room ROOM = new Selection.Room(Long.MAX_VALUE, false);

  private final List<long[]> queries = new CopyOnWriteArrayList<>();

  @TempDir Path directory;
  @AutoClose private SmallStore store;
  private ValueCache values;

  /** Writes the keys in descending order, and leaves none of their values in memory. */
  @BeforeEach
  void fill() throws LogException {
    RevisionLog log = Endpoint.parse("", directory).open(true);
    store = new SmallStore(log);
    for (int key = KEYS - 1; key >= 0; key--) {
      store.put(String.format(Locale.ROOT, "k%02d", key), "v" + key);
    }
    RevisionLog observed =
        InterceptedLog.of((method, arguments) -> {
          if (method.getName().equals("rows")) {
            queries.add((long[]) arguments[0]);
          }
          return method.invoke(log, arguments);
        });
    values = new ValueCache(observed, 8 << 20);
  }

  private static RangeRequest.Builder all() {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setRangeEnd(ByteString.copyFromUtf8("l"));
  }

  private Selection select(RangeRequest.Builder request) {
    KeyIndexView view = store.view();
    return Selection.of(request.build(), view, view.revision(), view.compactRevision(), ROOM);
  }

  private RangeResponse read(Selection selection) throws LogException {
    return selection
        .buildResponse(ResponseRows.ofWrites(values, _ -> {}).read(selection.refs()))
        .build();
  }

  @Test
  void rowsAreReadInTheOrderOfTheirIdsAndSentInTheOrderOfTheirKeys() throws LogException {
    assertThat(read(select(all())).getKvsList())
        .extracting(kv -> kv.getValue().toStringUtf8())
        .isEqualTo(IntStream.range(0, KEYS).mapToObj(key -> "v" + key).toList());
    assertThat(queries.getFirst()).hasSize(KEYS).isSorted();
  }

  @Test
  void sortingByARevisionWithALimitReadsOnlyOneMoreRow() throws LogException {
    RangeRequest.Builder request =
        all()
            .setSortTarget(RangeRequest.SortTarget.CREATE)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setMaxCreateRevision(KEYS)
            .setLimit(2);

    RangeResponse response = read(select(request));

    assertThat(response.getKvsList())
        .extracting(kv -> kv.getKey().toStringUtf8())
        .containsExactly("k01", "k02");
    assertThat(response.getMore()).isTrue();
    assertThat(response.getCount()).isEqualTo(KEYS);
    assertThat(queries).singleElement().satisfies(ids -> assertThat(ids).hasSize(3));
  }

  @Test
  void queuedReadsShareOneQuery() throws LogException {
    ReadAhead readAhead = new ReadAhead(values);
    List<Selection> queued =
        Stream.of("k03", "k11", "k03")
            .map(key -> select(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key))))
            .toList();
    queued.forEach(selection -> readAhead.expect(selection.refs()));

    List<String> found = new ArrayList<>();
    for (Selection selection : queued) {
      readAhead.fetch();
      found.add(read(selection).getKvs(0).getValue().toStringUtf8());
    }

    assertThat(found).containsExactly("v3", "v11", "v3");
    assertThat(queries).hasSize(1);
  }
}
