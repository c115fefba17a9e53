package dev.rowan.it.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.it.Server;
import dev.rowan.it.conformance.Recording;
import dev.rowan.it.conformance.Transcript;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs every HTTP case against a server started by the subclass. The responses must match etcd's
 * recorded responses ({@link Recording}). The server starts empty and runs all cases in order, so
 * its revisions match etcd's.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class HttpConformanceContract {
  private static final List<List<HttpCase>> CASES =
      List.of(PageCases.cases(), KvHttpCases.cases(), JsonCases.cases(), StreamHttpCases.cases());

  /** The default of etcd, whose responses are the expected ones. */
  static final String ALL_ORIGINS = "--cors=*";

  private Server subject;

  /** Starts the server under test with an empty store. */
  abstract Server startSubject();

  boolean isEtcd() {
    return false;
  }

  /** Returns how a case's responses differ from the expected ones, or empty if they match. */
  Optional<String> findDifference(HttpCase one, Transcript answers) {
    return Recording.difference("HTTP " + one.name(), answers);
  }

  /** Returns the port on which the server serves HTTP. */
  abstract int httpPort(Server subject);

  @BeforeAll
  void start() {
    subject = startSubject();
  }

  @AfterAll
  void stop() {
    subject.close();
  }

  @TestFactory
  Stream<DynamicTest> responsesMatchEtcd() {
    return CASES.stream()
        .flatMap(List::stream)
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> run(one)));
  }

  private void run(HttpCase one) {
    try (HttpSide side = new HttpSide(httpPort(subject), isEtcd())) {
      one.script().accept(side);

      assertThat(side.transcript().size()).isPositive();
      assertThat(findDifference(one, side.transcript()).orElse("")).isEmpty();
    }
  }
}
