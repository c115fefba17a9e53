package dev.rowan.it.instances;

import static dev.rowan.it.conformance.Requests.OPEN;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.function.IntSupplier;

/** The ways in which a client can read all keys of a store whose keys were each written once. */
enum LargeRead {
  LIST,
  KEYS_ONLY,
  READ_TRANSACTION,
  WRITE_TRANSACTION,
  JSON,
  STREAM,
  WATCH;

  /** Checks that the read returns all keys. Only a read with a single response may be refused. */
  void runOn(Server server, Client client) {
    long keys = client.kv().range(Requests.all().setCountOnly(true).build()).getCount();
    RangeRequest.Builder keysOnly = Requests.all().setKeysOnly(true);
    TxnRequest.Builder twice = Requests.then(Requests.op(keysOnly), Requests.op(keysOnly));
    switch (this) {
      case LIST ->
          allOrRefused(keys, () -> client.kv().range(Requests.all().build()).getKvsCount());
      case KEYS_ONLY -> allOrRefused(keys, () -> client.kv().range(keysOnly.build()).getKvsCount());
      case READ_TRANSACTION -> allOrRefused(keys, () -> firstRange(client, twice));
      case WRITE_TRANSACTION ->
          allOrRefused(
              keys,
              () -> firstRange(client, twice.addSuccess(Requests.op(Requests.delete("missing")))));
      case JSON -> json(server);
      case STREAM ->
          assertThat(
                  Streams.stream(client.kv().rangeStream(Requests.all().build()))
                      .mapToLong(chunk -> chunk.getRangeResponse().getKvsCount())
                      .sum())
              .isEqualTo(keys);
      case WATCH -> watch(client, keys);
    }
  }

  private static int firstRange(Client client, TxnRequest.Builder txn) {
    return client.kv().txn(txn.build()).getResponses(0).getResponseRange().getKvsCount();
  }

  /** Reads ever larger pages, because the gateway only gets those that the store accepts. */
  private static void json(Server server) {
    URI range = URI.create("http://127.0.0.1:" + server.port() + "/v3/kv/range");
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (int limit = 40_000; limit <= 240_000; limit += 40_000) {
        String body =
            "{\"key\":\"AA==\",\"range_end\":\"AA==\",\"keys_only\":true,\"limit\":" + limit + "}";
        HttpRequest request =
            HttpRequest.newBuilder(range).POST(HttpRequest.BodyPublishers.ofString(body)).build();
        assertThat(http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join().body())
            .containsAnyOf("\"more\":true", "too many requests", "\"code\":8");
      }
    }
  }

  private static void watch(Client client, long keys) {
    try (WatchSession watch = client.watch()) {
      watch.create(Requests.watch(OPEN, OPEN).setStartRevision(1));
      long events = 0;
      while (events < keys
          && watch.next() instanceof Received.Response<WatchResponse>(WatchResponse response)) {
        events += response.getEventsCount();
      }
      assertThat(events).isEqualTo(keys);
    }
  }

  private static void allOrRefused(long keys, IntSupplier read) {
    try {
      assertThat(read.getAsInt()).isEqualTo(keys);
    } catch (StatusRuntimeException e) {
      assertThat(e.getMessage())
          .containsAnyOf("larger than max", "too many requests", "request is too large");
    }
  }
}
