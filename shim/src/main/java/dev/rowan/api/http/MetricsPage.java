package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the metrics in the Prometheus text format, in response to any HTTP method. */
record MetricsPage(PrometheusRegistry registry, Executor threads) implements Page {
  private static final Logger log = LoggerFactory.getLogger(MetricsPage.class);

  /**
   * The content type that etcd sends. Its {@code escaping=underscores} parameter is also correct
   * for Rowan's metric names.
   */
  private static final String METRICS_TYPE =
      "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

  @Override
  public boolean isGetOnly() {
    return false;
  }

  @Override
  public void answer(Map<String, List<String>> query, Consumer<BufferedResponse> reply) {
    threads.execute(() -> reply.accept(scrapeOrFail()));
  }

  private BufferedResponse scrapeOrFail() {
    try {
      return scrape();
    } catch (RuntimeException | Error e) {
      log.atError().setCause(e).log("the metrics could not be read");
      return BufferedResponse.error(
          HttpResponseStatus.INTERNAL_SERVER_ERROR, "see the server log for details");
    }
  }

  private BufferedResponse scrape() {
    var text = ByteString.newOutput();
    try {
      PrometheusTextFormatWriter.create().write(text, registry.scrape());
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected failure writing to an in-memory buffer", e);
    }
    return new BufferedResponse(
        HttpResponseStatus.OK,
        List.of(new BufferedResponse.Header("Content-Type", METRICS_TYPE)),
        text.toByteString());
  }
}
