package dev.rowan.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that a parser either accepts each input or rejects it with a documented error. Time and
 * memory use must be proportional to the input's size. The quick suite parses only the samples,
 * whereas the long suite lets Jazzer derive new inputs from them.
 *
 * <ul>
 *   <li>{@code -Drowan.fuzz.seconds=240} runs each target for longer.
 *   <li>{@code -Drowan.fuzz.input=FILE} parses only the input file named in a failure message.
 * </ul>
 */
public abstract class FuzzContract {
  /** An input that takes longer than this to parse is treated as a hang. */
  private static final Duration HANG_TIMEOUT = Duration.ofSeconds(20);

  /** The number of bytes that the parser may allocate regardless of the input's size. */
  private static final long ALLOCATED_BASE = 16L << 20;

  private static final long ALLOCATED_PER_BYTE = 2_000;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Returns valid or almost valid inputs. */
  protected List<byte[]> samples() throws Exception {
    return randomSamples();
  }

  /** Converts strings to samples, for parsers that read text. */
  protected static List<byte[]> texts(String... texts) {
    return Stream.of(texts).map(text -> text.getBytes(StandardCharsets.UTF_8)).toList();
  }

  /** Returns the keywords of the input format, which Jazzer uses as a dictionary. */
  protected List<String> tokens() {
    return List.of();
  }

  /**
   * Parses an input. Implementations catch the parser's documented errors, and let all others
   * propagate.
   */
  protected abstract void read(byte[] input) throws Exception;

  /** Returns random samples, for targets that build their input with {@link Choices}. */
  private static List<byte[]> randomSamples() {
    SplittableRandom random = new SplittableRandom(1);
    List<byte[]> randomSamples = new ArrayList<>();
    for (int size = 8; size <= 4096; size *= 2) {
      byte[] bytes = new byte[size];
      random.nextBytes(bytes);
      randomSamples.add(bytes);
    }
    return randomSamples;
  }

  @Test
  void everySampleIsParsedOrRejected() throws Exception {
    List<byte[]> inputs = inputs();
    assertThat(inputs).isNotEmpty();
    for (byte[] input : inputs) {
      check(input);
    }
  }

  @Test
  @Suite.Fuzz
  void everyFuzzedInputIsParsedOrRejected() throws Exception {
    JazzerRun jazzer = new JazzerRun(this, HANG_TIMEOUT);
    String input = System.getProperty("rowan.fuzz.input");
    if (input == null) {
      int seconds = Integer.parseInt(System.getProperty("rowan.fuzz.seconds", "20"));
      jazzer.fuzz(Long.hashCode(Seed.get()), Duration.ofSeconds(seconds));
    } else {
      jazzer.replay(Path.of(input));
    }
  }

  /**
   * Returns the samples, plus inputs that failed in the past. These are stored in a resource
   * directory named after the test class, with the suffix {@code Inputs}.
   */
  final List<byte[]> inputs() throws Exception {
    List<byte[]> inputs = new ArrayList<>(samples());
    URL kept = getClass().getResource(getClass().getSimpleName() + "Inputs");
    if (kept != null) {
      try (Stream<Path> files = Files.list(Path.of(kept.toURI()))) {
        for (Path file : files.sorted().toList()) {
          inputs.add(Files.readAllBytes(file));
        }
      }
    }
    return inputs;
  }

  /**
   * Parses an input and checks the allocation limit. If the limit is exceeded, it measures again
   * before failing, because the first run also loads classes.
   */
  final void check(byte[] input) throws Exception {
    long allowed = ALLOCATED_BASE + ALLOCATED_PER_BYTE * input.length;
    if (allocatedFor(input) > allowed) {
      long allocated = allocatedFor(input);
      if (allocated > allowed) {
        throw new AssertionError(input.length + " bytes took " + allocated + " of memory");
      }
    }
  }

  private long allocatedFor(byte[] input) throws Exception {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    read(input);
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }
}
