package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates three instances. An order lists the instances that append, in upper case if they had to
 * wait for the write lock.
 */
final class RotationTest {
  private static final Duration COMMIT = Duration.ofMillis(5);

  private final Map<Character, Rotation> instances = new HashMap<>();
  private long position = 1_000_000;
  private long nanos = -Duration.ofDays(1).toNanos();

  @ParameterizedTest
  @ValueSource(strings = {"ABC", "ABCBAC", "ABCaBCAbCABc"})
  void instancesThatAllWaitForTheLockAreInRotation(String order) {
    append(order.repeat(50));

    assertThat(append(order.repeat(10))).containsOnly(true);
  }

  @ParameterizedTest
  @ValueSource(strings = {"abc", "Abcabcabc", "ABCabcabc"})
  void instancesThatUsuallyFindTheLockFreeAreNotInRotation(String order) {
    assertThat(append(order.repeat(50))).containsOnly(false);
  }

  @Test
  void shortBurstIsNotARotation() {
    assertThat(append("ABC".repeat(5))).containsOnly(false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"AB", "AAB", "AABB", "AAAB", "AAABB"})
  void idleInstanceIsNotifiedInEveryRound(String order) {
    append("ABC".repeat(50));
    append(order.repeat(10));

    for (int round = 0; round < 50; round++) {
      assertThat(append(order)).contains(false);
    }
  }

  @Test
  void pauseEndsTheRotation() {
    assertThat(append("ABC".repeat(50))).endsWith(true, true, true);

    nanos += PostgresNotifier.QUIET.toNanos();

    assertThat(append("ABC".repeat(5))).containsOnly(false);
  }

  /** Returns for each append whether its instance saw a rotation. */
  private List<Boolean> append(String order) {
    List<Boolean> inRotation = new ArrayList<>();
    for (int i = 0; i < order.length(); i++) {
      char name = order.charAt(i);
      Rotation instance =
          instances.computeIfAbsent(Character.toLowerCase(name), _ -> new Rotation());
      nanos += COMMIT.toNanos();
      inRotation.add(instance.continuesWith(++position, nanos, Character.isUpperCase(name), 3));
    }
    return inRotation;
  }
}
