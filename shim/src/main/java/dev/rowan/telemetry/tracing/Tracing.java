package dev.rowan.telemetry.tracing;

import dev.rowan.base.etcd.HostPort;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.HostChannels;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Traces calls as OpenTelemetry spans, which are named and sampled as in etcd. If the caller sends
 * its own span ({@code traceparent}), that span becomes the parent. Spans contain neither keys nor
 * values.
 *
 * <p>A background thread exports the spans every five seconds, or as soon as 512 have accumulated.
 * If the collector is too slow, spans are dropped so that calls are not delayed. Thread-safe.
 */
public final class Tracing implements CallTracers, AutoCloseable {
  private static final String SCOPE = "dev.rowan";
  private static final AttributeKey<String> SERVICE = AttributeKey.stringKey("service.name");
  private static final AttributeKey<String> INSTANCE =
      AttributeKey.stringKey("service.instance.id");
  private static final AttributeKey<String> SYSTEM = AttributeKey.stringKey("rpc.system.name");
  private static final AttributeKey<String> METHOD = AttributeKey.stringKey("rpc.method");

  private static final Headers HEADERS = new Headers();

  /** The maximum time to spend exporting the remaining spans at shutdown. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final SdkTracerProvider provider;
  private final Tracer tracer;
  private final Runnable disconnect;

  private Tracing(SdkTracerProvider provider, Runnable disconnect) {
    this.disconnect = disconnect;
    this.provider = provider;
    this.tracer = provider.get(SCOPE);
  }

  /** Starts tracing. The collector doesn't have to be running yet. */
  // The exporter's default channel rejects host names with an underscore.
  @SuppressWarnings("deprecation")
  public static Tracing open(TracingConfig config) {
    HostPort collector = HostPort.of(URI.create("//" + config.collector()));
    ManagedChannel channel =
        HostChannels.to(collector, InsecureChannelCredentials.create()).build();
    var exporter = OtlpGrpcSpanExporter.builder().setChannel(channel).build();
    return new Tracing(
        provider(BatchSpanProcessor.builder(exporter).build(), config), channel::shutdownNow);
  }

  /** Starts tracing, and sends the spans to the given processor instead of the collector. */
  static Tracing to(SpanProcessor spans, TracingConfig config) {
    return new Tracing(provider(spans, config), () -> {});
  }

  private static SdkTracerProvider provider(SpanProcessor spans, TracingConfig config) {
    return SdkTracerProvider.builder()
        .addSpanProcessor(spans)
        .setResource(Resource.getDefault().merge(Resource.create(instance(config))))
        .setSampler(Sampler.parentBased(sampler(config.samplingRate())))
        .build();
  }

  private static Attributes instance(TracingConfig config) {
    AttributesBuilder attributes = Attributes.builder().put(SERVICE, config.serviceName());
    if (config.instanceId() != null) {
      attributes.put(INSTANCE, config.instanceId());
    }
    return attributes.build();
  }

  private static Sampler sampler(int rate) {
    return Sampler.traceIdRatioBased((double) rate / TracingConfig.ALL);
  }

  @Override
  public List<ServerStreamTracer.Factory> factories() {
    return List.of(
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return begin(method, headers);
          }
        });
  }

  private ServerStreamTracer begin(String method, Metadata headers) {
    Context caller =
        W3CTraceContextPropagator.getInstance().extract(Context.root(), headers, HEADERS);
    Span span =
        tracer
            .spanBuilder(method)
            .setParent(caller)
            .setSpanKind(SpanKind.SERVER)
            .setAttribute(METHOD, method)
            .setAttribute(SYSTEM, "grpc")
            .startSpan();
    return span.isRecording() ? new TracedCall(tracer, span) : new ServerStreamTracer() {};
  }

  private static final class Headers implements TextMapGetter<Metadata> {
    @Override
    public @Nullable String get(@Nullable Metadata headers, String name) {
      return headers == null
          ? null
          : headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
    }
  }

  /** Exports the remaining spans. */
  @Override
  public void close() {
    provider.shutdown().join(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    disconnect.run();
  }
}
