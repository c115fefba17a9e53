package dev.rowan.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

final class RowanExtensionTest {
  @RegisterExtension static final RowanExtension OF_CLASS = new RowanExtension();
  @RegisterExtension final RowanExtension ofTest = new RowanExtension("--name=own");

  @RepeatedTest(2)
  void storeIsPerClassInStaticFieldAndPerTestInInstanceField(RepetitionInfo repetition)
      throws Exception {
    assertThat(EmbeddedRowanTest.put(OF_CLASS.clientUrl()))
        .contains("\"revision\":\"" + (1 + repetition.getCurrentRepetition()) + "\"");
    assertThat(EmbeddedRowanTest.put(ofTest.clientUrl())).contains("\"revision\":\"2\"");
  }

  @Test
  void restartedServerKeepsItsPortAndData() throws Exception {
    URI url = ofTest.clientUrl();
    var _ = EmbeddedRowanTest.put(url);

    ofTest.stop();
    assertThatThrownBy(() -> EmbeddedRowanTest.put(url)).isInstanceOf(IOException.class);
    ofTest.start();

    assertThat(ofTest.clientUrl()).isEqualTo(url);
    assertThat(EmbeddedRowanTest.put(url)).contains("\"revision\":\"3\"");
  }

  @Test
  void unregisteredExtensionReportsMissingAnnotation() {
    assertThatThrownBy(new RowanExtension()::clientUrl).hasMessageContaining("@RegisterExtension");
  }
}
