package dev.rowan.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.RowId;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies random sequences of operations to the index and compares it with {@link KeyModel}. To
 * reproduce a failure, pass {@code -Drowan.seed=} with the seed that the failed run printed.
 */
@Suite.Seeds
class KeyIndexRandomTest {
  private static final long SEED = Seed.get();

  private final KeyIndex index = new KeyIndex();
  private KeyModel model = new KeyModel();
  private KeyModel published = new KeyModel();
  private volatile KeyIndexChecker newest = new KeyIndexChecker(index.view(), published);
  private long revision = 1;
  private long compactRevision = -1;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4, 6})
  void viewsMatchTheModelAndAreUnaffectedByLaterChanges(int keyBytesMax) {
    Random random = new Random(SEED + keyBytesMax);
    Keys keys = new Keys(keyBytesMax);
    List<KeyIndexChecker> held = new ArrayList<>();
    for (int batch = 0; batch < 300; batch++) {
      // Long phases of growth alternate with long phases of shrinking, so that nodes are both split
      // and merged.
      changeBatch(random, keys, batch % 100 < 60 ? 80 : 15);
      if (batch % 10 == 0) {
        new KeyIndexChecker(index.working(), model).check(random, keys, 5);
      }
      if (batch % 25 == 0) {
        held.add(newest);
      }
    }
    held.forEach(checker -> checker.check(random, keys, 20));
  }

  @ParameterizedTest
  @CsvSource({"1, 100", "4, 100", "6, 3000", "6, 100000000"})
  void loadedIndexMatchesTheModelAndAcceptsFurtherChanges(int keyBytesMax, int chunkBytes) {
    Random random = new Random(SEED + keyBytesMax + chunkBytes);
    Keys keys = new Keys(keyBytesMax);
    try (ExecutorService sorter = Executors.newFixedThreadPool(2)) {
      for (int batch = 0; batch < 300; batch++) {
        if (batch % 20 == 0) {
          index.replaceBy(load(new IndexLoader(null, _ -> {}, sorter, chunkBytes)));
        }
        if (batch % 10 == 0) {
          new KeyIndexChecker(index.view(), published).check(random, keys, 5);
        }
        changeBatch(random, keys, batch < 240 ? 90 : 15);
      }
    }
  }

  /** The stale index is sometimes behind the log, and sometimes has rows that the log has lost. */
  @ParameterizedTest
  @CsvSource({"1, 100", "3, 100", "4, 3000"})
  void reloadMatchesTheLogAndLeavesTheStaleViewIntact(int keyBytesMax, int chunkBytes) {
    Random random = new Random(SEED + keyBytesMax + chunkBytes);
    Keys keys = new Keys(keyBytesMax);
    for (int round = 0; round < 60; round++) {
      KeyIndex stale = load(new IndexLoader(null, _ -> {}, Runnable::run, chunkBytes));
      KeyModel staleModel = model.copy();
      int lostRevisions = random.nextInt(2) * random.nextInt(20);
      for (int lost = 1; lost <= lostRevisions; lost++) {
        byte[] key = keys.any(random);
        KeyModel.Row row = staleModel.put(key, RowId.of(revision + lost, 0), random.nextInt(3));
        stale.put(key, row.id(), row.leaseId(), row.valueBytes());
      }
      stale.publish(revision + lostRevisions, compactRevision, revision);
      changeBatch(random, keys, 80);

      index.replaceBy(load(new IndexLoader(stale, _ -> {}, Runnable::run, chunkBytes)));

      new KeyIndexChecker(index.view(), published).check(random, keys, 5);
      changeBatch(random, keys, 80);
      new KeyIndexChecker(stale.view(), staleModel).check(random, keys, 5);
    }
  }

  @Test
  void reloadSharesTheUnchangedEntries() {
    Random random = new Random(SEED);
    for (int batch = 0; batch < 30; batch++) {
      changeBatch(random, new Keys(4), 80);
    }

    KeyIndex reloaded = load(new IndexLoader(index, _ -> {}, Runnable::run, 1000));

    assertThat(model.keys(new byte[0], null))
        .isNotEmpty()
        .allSatisfy(key -> assertThat(reloaded.get(key)).isSameAs(index.get(key)));
  }

  /** Passes the model's rows to a loader, in log order. */
  private KeyIndex load(IndexLoader loader) {
    Map<KeyModel.Row, byte[]> log = new TreeMap<>(Comparator.comparingLong(KeyModel.Row::id));
    for (byte[] key : model.keys(new byte[0], null)) {
      model.rows(key).forEach(row -> log.put(row, key.clone()));
    }
    log.forEach((row, key) ->
        loader.row(
            row.id(), key, row.createRevision(), row.version(), row.leaseId(), row.valueBytes()));
    return loader.finish(new Head(revision, revision, compactRevision, 0, 1));
  }

  @Test
  void indexShrinksToSingleLeafWhenAllKeysAreRemoved() {
    Random random = new Random(SEED);
    Keys keys = new Keys(6);
    for (int batch = 0; batch < 20; batch++) {
      changeBatch(random, keys, 90);
    }
    assertThat(index.view().root()).isInstanceOf(InnerNode.class);
    revision++;
    int sub = 0;
    for (byte[] key : model.keys(new byte[0], null)) {
      if (model.live(key)) {
        index.delete(key, RowId.of(revision, sub++));
      }
      index.forget(key, revision + 1);
    }
    index.publish(revision, revision, revision);

    assertThat(index.view().root()).isInstanceOf(LeafNode.class);
    assertThat(index.view().count(new byte[0], null)).isZero();
  }

  @Test
  void readersSeeStableViewsDuringConcurrentWrites() throws Exception {
    Keys keys = new Keys(4);
    Random random = new Random(SEED);
    changeBatch(random, keys, 90);
    try (ExecutorService readers = Executors.newFixedThreadPool(2)) {
      List<Future<Integer>> checks = new ArrayList<>();
      for (int reader = 0; reader < 2; reader++) {
        Random own = new Random(SEED + reader);
        Callable<Integer> check =
            () -> {
              int checked = 0;
              for (; checked < 40; checked++) {
                newest.check(own, keys, 5);
              }
              return checked;
            };
        checks.add(readers.submit(check));
      }
      while (!checks.stream().allMatch(Future::isDone)) {
        changeBatch(random, keys, random.nextInt(100));
      }
      for (Future<Integer> check : checks) {
        assertDone(check);
      }
    }
  }

  private static void assertDone(Future<Integer> check) throws Exception {
    try {
      assertThat(check.get()).isEqualTo(40);
    } catch (ExecutionException e) {
      throw new AssertionError("a reader saw something else", e.getCause());
    }
  }

  /**
   * Runs a random batch of transactions, pruning steps and compactions, and then publishes or
   * discards the batch.
   */
  private void changeBatch(Random random, Keys keys, int putPercent) {
    long revisionBefore = revision;
    int transactions = random.nextInt(20);
    for (int i = 0; i < transactions; i++) {
      changeRevision(random, keys, putPercent);
    }
    if (random.nextInt(5) == 0) {
      forget(random);
    }
    if (random.nextInt(5) == 0) {
      index.discard();
      model = published.copy();
      revision = revisionBefore;
      return;
    }
    if (random.nextInt(4) == 0) {
      compactRevision += random.nextInt((int) (revision - compactRevision) + 1);
    }
    index.publish(revision, compactRevision, revision);
    published = model.copy();
    newest = new KeyIndexChecker(index.view(), published);
  }

  private void changeRevision(Random random, Keys keys, int putPercent) {
    revision++;
    int rows = 1 + random.nextInt(random.nextInt(20) == 0 ? 200 : 4);
    for (int sub = 0; sub < rows; sub++) {
      byte[] key = keys.any(random);
      long id = RowId.of(revision, sub);
      if (random.nextInt(100) < putPercent) {
        put(random, key, id);
      } else if (model.live(key)) {
        model.delete(key, id);
        assertThat(index.delete(key, id).deleted()).isTrue();
      }
    }
  }

  private void put(Random random, byte[] key, long id) {
    long leaseId = random.nextInt(3);
    KeyModel.Row row = model.put(key, id, leaseId);
    if (random.nextInt(10) == 0) {
      index.load(key, id, row.createRevision(), row.version(), leaseId, row.valueBytes());
    } else {
      assertThat(index.put(key, id, leaseId, row.valueBytes()).version()).isEqualTo(row.version());
    }
  }

  private void forget(Random random) {
    int idsMax = 1 + random.nextInt(2000);
    byte[] after = null;
    do {
      Garbage garbage = index.view().garbage(compactRevision, after, idsMax);
      for (byte[] key : garbage.keys()) {
        index.forget(key, compactRevision);
        model.forget(key, compactRevision);
      }
      after = garbage.next();
    } while (after != null && random.nextInt(3) != 0);
  }

  /**
   * Generates random keys of up to {@code bytesMax} bytes. The byte values are chosen so that a
   * signed comparison would sort the keys differently.
   */
  record Keys(int bytesMax) {
    private static final byte[] BYTES = {0, 1, 'a', 0x7f, (byte) 0x80, (byte) 0xff};

    byte[] any(Random random) {
      byte[] key = new byte[1 + random.nextInt(bytesMax)];
      for (int i = 0; i < key.length; i++) {
        key[i] = BYTES[random.nextInt(BYTES.length)];
      }
      return key;
    }
  }
}
