package dev.rowan.api.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ServerCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeferredCallTest {
  private final DeferredCall<String> call = new DeferredCall<>();
  private final List<String> delivered = new ArrayList<>();

  private final ServerCall.Listener<String> listener =
      new ServerCall.Listener<>() {
        @Override
        public void onMessage(String message) {
          delivered.add(message);
          if (message.equals("first")) {
            call.onMessage("in between");
          }
        }

        @Override
        public void onComplete() {
          delivered.add("complete");
        }
      };

  @Test
  void eventsAreDeliveredInOrder() {
    call.onMessage("first");
    call.onMessage("second");
    assertThat(delivered).isEmpty();

    call.begin(() -> listener);
    call.onComplete();

    assertThat(delivered).containsExactly("first", "second", "in between", "complete");
  }

  /** One thread may close an in-process call while another thread is starting it. */
  @Test
  void eventDoesNotBlockWhileCallIsStarting() {
    call.begin(() -> {
      Thread other = Thread.ofPlatform().start(call::onComplete);
      try {
        assertThat(other.join(Duration.ofSeconds(20))).isTrue();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
      return listener;
    });

    assertThat(delivered).containsExactly("complete");
  }
}
