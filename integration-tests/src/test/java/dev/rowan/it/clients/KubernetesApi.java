package dev.rowan.it.clients;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** An HTTP client for a kube-apiserver, authenticated as an administrator. */
public final class KubernetesApi implements AutoCloseable {
  private static final Duration READY_MAX = Duration.ofMinutes(2);

  private final HttpClient http;
  private final String url;
  private final String token;

  /** The API paths of the kinds discovered so far, keyed by version and kind. */
  private final Map<String, String> kinds = new HashMap<>();

  private KubernetesApi(HttpClient http, String url, String token) {
    this.http = http;
    this.url = url;
    this.token = token;
  }

  /** Connects to the API server and waits until it is ready. */
  public static KubernetesApi connect(KubeApiserver apiserver)
      throws IOException, GeneralSecurityException {
    Path certificate = apiserver.directory().resolve("apiserver.crt");
    await().atMost(READY_MAX).until(() -> Files.exists(certificate) && Files.size(certificate) > 0);
    HttpClient http = HttpClient.newBuilder().sslContext(trusting(certificate)).build();
    KubernetesApi api = new KubernetesApi(http, apiserver.url(), apiserver.token());
    await()
        .atMost(READY_MAX)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> api.get("/readyz").statusCode() == 200);
    return api;
  }

  private static SSLContext trusting(Path certificates)
      throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(certificates)) {
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("trusted-" + trusted.size(), each);
      }
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    return tls;
  }

  /** Returns the API path of an object, or "" if its kind isn't served. */
  public String path(String apiVersion, String kind, String namespace, String name)
      throws IOException, InterruptedException {
    String version = (apiVersion.contains("/") ? "/apis/" : "/api/") + apiVersion;
    if (!kinds.containsKey(version + " " + kind)) {
      readKinds(version);
    }
    String path = kinds.getOrDefault(version + " " + kind, "");
    return path.isEmpty() ? "" : path.replace("/namespaces/*", "/namespaces/" + namespace) + name;
  }

  private void readKinds(String version) throws IOException, InterruptedException {
    HttpResponse<String> answer = get(version);
    if (answer.statusCode() == 200) {
      JsonObject list = JsonParser.parseString(answer.body()).getAsJsonObject();
      for (JsonElement each : list.getAsJsonArray("resources")) {
        JsonObject resource = each.getAsJsonObject();
        String plural = resource.get("name").getAsString();
        if (!plural.contains("/")) {
          String namespaces = resource.get("namespaced").getAsBoolean() ? "/namespaces/*" : "";
          kinds.put(
              version + " " + resource.get("kind").getAsString(),
              version + namespaces + "/" + plural + "/");
        }
      }
    }
  }

  /** Sends a GET request. */
  public HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return http.send(request(path).build(), BodyHandlers.ofString());
  }

  /** Returns the events of a watch as they arrive. The caller closes the stream. */
  Stream<String> watch(String path) throws IOException, InterruptedException {
    HttpRequest request = request(path).timeout(Duration.ofMinutes(5)).build();
    return http.send(request, BodyHandlers.ofLines()).body();
  }

  /** Creates or updates an object as {@code kubectl apply --server-side} does. */
  public HttpResponse<String> apply(String path, String yaml)
      throws IOException, InterruptedException {
    return send("PATCH", path, "application/apply-patch+yaml", yaml);
  }

  /** Sends a request with a body. */
  public HttpResponse<String> send(String method, String path, String type, String body)
      throws IOException, InterruptedException {
    HttpRequest request =
        request(path)
            .header("Content-Type", type)
            .method(method, BodyPublishers.ofString(body))
            .build();
    return http.send(request, BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(url + path))
        .header("Authorization", "Bearer " + token)
        .timeout(Duration.ofSeconds(30));
  }

  @Override
  public void close() {
    http.close();
  }
}
