package dev.rowan.it.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.Server;
import dev.rowan.it.cases.AlarmCases;
import dev.rowan.it.cases.AuthCases;
import dev.rowan.it.cases.ClusterCases;
import dev.rowan.it.cases.ElectionCases;
import dev.rowan.it.cases.FreshCases;
import dev.rowan.it.cases.HashCases;
import dev.rowan.it.cases.JwtCases;
import dev.rowan.it.cases.LeaseCases;
import dev.rowan.it.cases.LimitCases;
import dev.rowan.it.cases.LockCases;
import dev.rowan.it.cases.MaintenanceCases;
import dev.rowan.it.cases.PermissionCases;
import dev.rowan.it.cases.QuotaCases;
import dev.rowan.it.cases.RangeCases;
import dev.rowan.it.cases.RangeStreamCases;
import dev.rowan.it.cases.StoreCases;
import dev.rowan.it.cases.TxnCases;
import dev.rowan.it.cases.TxnCompareCases;
import dev.rowan.it.cases.WatchCases;
import dev.rowan.it.cases.WatchHistoryCases;
import dev.rowan.it.cases.WriteCases;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs every scripted case against the server that a subclass starts. The responses must equal
 * etcd's, which are stored by {@link Recording}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ConformanceContract {
  /** A short interval, so that a case can wait for a periodic progress notification. */
  private static final String PROGRESS_INTERVAL = "--watch-progress-notify-interval=300ms";

  /** The lowest bcrypt cost, because a case may log in several times. */
  private static final String BCRYPT_COST = "--bcrypt-cost=4";

  private static final List<List<Case>> SHARED =
      List.of(
          StoreCases.cases(),
          RangeCases.cases(),
          RangeStreamCases.cases(),
          WriteCases.cases(),
          TxnCompareCases.cases(),
          TxnCases.cases(),
          WatchCases.cases(),
          WatchHistoryCases.cases(),
          LeaseCases.cases(),
          LimitCases.cases(),
          LockCases.cases(),
          ElectionCases.cases(),
          ClusterCases.cases(),
          AlarmCases.cases(),
          MaintenanceCases.cases());

  /** The cases that leave users in the store. */
  private static final List<List<Case>> USERS = List.of(AuthCases.cases(), PermissionCases.cases());

  private static final List<List<Case>> FRESH =
      List.of(FreshCases.cases(), HashCases.cases(), MaintenanceCases.freshCases());

  /**
   * The minimum revision of a store that several cases share. It is high, so that {@link Renderer}
   * can tell revisions from the other numbers in a request.
   */
  private static final int FIRST_REVISION = Renderer.RELATIVE_MIN;

  /** The flag that sets a quota small enough for a case to reach quickly. */
  protected static final String SMALL_QUOTA = "--quota-backend-bytes=" + QuotaCases.QUOTA;

  private @Nullable TestedStore shared;

  /** Starts the server under test with an empty store. */
  protected abstract Server startSubject(String... flags);

  /** Returns how a case's responses differ from the expected ones, or empty if they match. */
  protected Optional<String> findDifference(Case one, Transcript answers) {
    return Recording.difference(one.name(), answers);
  }

  /** Returns the cases that share one store. */
  protected List<List<Case>> shared() {
    return Stream.of(
            SHARED,
            USERS,
            List.of(
                ClusterCases.casesOfOneMember(),
                LeaseCases.casesOfOneMember(),
                MaintenanceCases.casesOfOneMember()))
        .flatMap(List::stream)
        .toList();
  }

  /** Returns the cases that share one store and apply to a cluster of any size. */
  protected static List<List<Case>> casesForAnyClusterSize() {
    return Stream.concat(SHARED.stream(), USERS.stream()).toList();
  }

  /** Returns whether to also run the cases that each need a new, empty store. */
  protected boolean withFreshStores() {
    return true;
  }

  private <T> Stream<T> fresh(Stream<T> cases) {
    return withFreshStores() ? cases : Stream.empty();
  }

  @TestFactory
  Stream<DynamicTest> responsesMatchEtcd() {
    return shared().stream()
        .flatMap(List::stream)
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> runShared(one)));
  }

  @TestFactory
  @Suite.Ci
  Stream<DynamicTest> responsesOfNewStoreMatchEtcd() {
    return fresh(FRESH.stream().flatMap(List::stream))
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> runFresh(one)));
  }

  @TestFactory
  @Suite.Ci
  Stream<DynamicTest> responsesWithSmallQuotaMatchEtcd() {
    return fresh(QuotaCases.cases().stream())
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> runFresh(one, SMALL_QUOTA)));
  }

  @TestFactory
  @Suite.Ci
  Stream<DynamicTest> responsesWithJwtAuthMatchEtcd() {
    return fresh(JwtCases.cases().stream())
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> runFresh(one, JwtCases.flag())));
  }

  @AfterAll
  void stop() {
    if (shared != null) {
      shared.close();
      shared = null;
    }
  }

  /**
   * Runs a case on the shared store. If the store can't be cleared afterwards, the server is
   * replaced so that later cases are unaffected.
   */
  private void runShared(Case one) {
    TestedStore store = shared == null ? start() : shared;
    shared = store;
    store.advance(FIRST_REVISION);
    store.clear();
    String difference = findDifference(one, store.run(one)).orElse("");
    try {
      store.clear();
    } catch (RuntimeException e) {
      stop();
      difference += "\nand then: " + e;
    }
    assertThat(difference).as(one.name()).isEmpty();
  }

  private void runFresh(Case one, String... flags) {
    try (TestedStore store = start(flags)) {
      assertThat(findDifference(one, store.run(one)).orElse("")).as(one.name()).isEmpty();
    }
  }

  private TestedStore start(String... more) {
    List<String> all = new ArrayList<>(List.of(PROGRESS_INTERVAL, BCRYPT_COST));
    all.addAll(List.of(more));
    return new TestedStore(startSubject(all.toArray(String[]::new)));
  }
}
