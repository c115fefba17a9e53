package dev.rowan.it.conformance;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The requests sent to a server and its responses, in order. In the text form, each request is
 * followed by its indented response. Not thread-safe.
 */
public final class Transcript {
  private static final String FAILED = "the script failed";
  private static final int TAIL_STEPS = 6;
  private static final int ANSWER_MAX = 4000;
  private static final int TRUNCATED_LENGTH = 1000;
  private static final String RESPONSE_PREFIX = "    -> ";
  private static final String CONTINUATION_INDENT = " ".repeat(RESPONSE_PREFIX.length());

  private final List<Step> steps = new ArrayList<>();

  /** A request and its response. */
  record Step(String request, String answer) {
    @Override
    public String toString() {
      return request + "\n" + RESPONSE_PREFIX + answer.replace("\n", "\n" + CONTINUATION_INDENT);
    }
  }

  /** Parses the output of {@link #toString}. */
  static Transcript parse(String text) {
    Transcript transcript = new Transcript();
    String request = "";
    List<String> answer = new ArrayList<>();
    for (String line : text.lines().toList()) {
      if (line.startsWith(RESPONSE_PREFIX) || line.startsWith(CONTINUATION_INDENT)) {
        answer.add(line.substring(RESPONSE_PREFIX.length()));
      } else {
        if (!answer.isEmpty()) {
          transcript.add(request, String.join("\n", answer));
          answer.clear();
        }
        request = line;
      }
    }
    transcript.add(request, String.join("\n", answer));
    return transcript;
  }

  /** Returns a copy in which each long response is truncated and ends with a checksum. */
  Transcript shortened() {
    Transcript copy = new Transcript();
    for (Step step : steps) {
      String answer = step.answer();
      copy.add(step.request(), answer.length() > ANSWER_MAX ? shortened(answer) : answer);
    }
    return copy;
  }

  private static String shortened(String answer) {
    CRC32C sum = new CRC32C();
    sum.update(answer.getBytes(StandardCharsets.UTF_8));
    return "%s… %d characters, crc %08x"
        .formatted(answer.substring(0, TRUNCATED_LENGTH), answer.length(), sum.getValue());
  }

  /** Records a step. */
  public void add(String request, String answer) {
    String oneLine = request.replace("\r", "\\r").replace("\n", "\\n");
    steps.add(new Step(oneLine, answer.replace("\r", "\\r")));
  }

  /** Records, as the last step, the exception that made the test case fail. */
  void fail(Exception why) {
    add(FAILED, why.toString());
  }

  /** Returns whether the test case failed with an exception. */
  boolean failed() {
    return !steps.isEmpty() && steps.getLast().request().equals(FAILED);
  }

  /** Removes the last step, so that the caller can record it in another form. */
  public void removeLast() {
    steps.removeLast();
  }

  /** Returns the number of steps. */
  public int size() {
    return steps.size();
  }

  Step step(int index) {
    return steps.get(index);
  }

  /**
   * Describes the first step at which {@code actual} differs from this transcript, together with
   * the preceding steps. Returns empty if all steps match.
   */
  public Optional<String> difference(String name, Transcript actual) {
    for (int i = 0; i < Math.max(size(), actual.size()); i++) {
      Step expected = i < size() ? step(i) : new Step("(no step)", "");
      Step other = i < actual.size() ? actual.step(i) : new Step("(no step)", "");
      if (!expected.equals(other)) {
        return Optional.of(
            before(i) + "step %d of etcd: %s\n%s: %s".formatted(i + 1, expected, name, other));
      }
    }
    return Optional.empty();
  }

  /** Returns the last few steps, for use in failure messages. */
  public String tail() {
    return before(size());
  }

  private String before(int index) {
    StringBuilder text = new StringBuilder("\n");
    for (int i = Math.max(0, index - TAIL_STEPS); i < Math.min(index, size()); i++) {
      text.append("step ").append(i + 1).append(": ").append(step(i)).append('\n');
    }
    return text.toString();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    steps.forEach(step -> text.append(step).append('\n'));
    return text.toString();
  }
}
