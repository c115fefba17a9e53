package dev.rowan.it;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rowan.harness.DebianPackages;
import dev.rowan.harness.Ports;
import dev.rowan.harness.RequiredPrograms;
import dev.rowan.harness.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Drives a headless Chromium through WebDriver. The methods identify elements by CSS selector, and
 * wait for them to appear. Not thread-safe.
 */
public final class Browser implements AutoCloseable {
  /** WebDriver's key codes. */
  public static final String TAB = "\uE004";

  public static final String ENTER = "\uE007";

  private static final String READY = "was started successfully";
  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  private final HttpClient http = HttpClient.newHttpClient();
  private final ServerProcess driver;
  private final String url;
  private final Path directory;
  private final String session;

  private Browser(Programs programs) {
    int port = Ports.free();
    directory = Server.newDirectory("browser");
    List<String> command = new ArrayList<>(programs.driver);
    command.add("--port=" + port);
    driver = ServerProcess.start(command, directory.resolve("log"), READY).awaitReady();
    url = "http://127.0.0.1:" + port + "/session";
    session = "/" + begin(programs.browser).get("sessionId").getAsString();
    JsonObject downloads = new JsonObject();
    downloads.addProperty("behavior", "allow");
    downloads.addProperty("downloadPath", downloads().toString());
    chromium("Browser.setDownloadBehavior", downloads);
  }

  /**
   * The browser and driver binaries. If they aren't installed, they are downloaded as Debian
   * packages.
   *
   * @param driver the command that starts the driver; empty if no driver is available, in which
   *     case the reason is printed
   */
  private record Programs(List<String> driver, String browser) {
    private static final String DIRECTORY = "/usr/lib/chromium/";

    static final Programs FOUND = find();

    private static Programs find() {
      if (Files.isExecutable(Path.of("/usr/bin/chromedriver"))) {
        return new Programs(List.of("/usr/bin/chromedriver"), "/usr/bin/chromium");
      }
      try {
        DebianPackages packages =
            DebianPackages.unpacked(
                "chromium",
                List.of("chromium-headless-shell"),
                "chromium-common",
                "chromium-driver");
        return new Programs(
            packages.command(DIRECTORY + "chromedriver"),
            packages.file(DIRECTORY + "chromium-headless-shell").toString());
      } catch (IOException e) {
        System.out.println("no Chromium: " + e.getMessage());
        return new Programs(List.of(), "");
      }
    }
  }

  /** Opens a browser window. Aborts the calling test if Chromium is not available. */
  public static Browser open() {
    if (Programs.FOUND.driver.isEmpty()) {
      throw RequiredPrograms.missing(
          "Chromium is not installed, and apt-get download does not give it; see the output");
    }
    return new Browser(Programs.FOUND);
  }

  private JsonObject begin(String browser) {
    return post(
            "",
            """
            {"capabilities": {"alwaysMatch": {
              "browserName": "chrome",
              "goog:loggingPrefs": {"browser": "ALL"},
              "goog:chromeOptions": {
                "binary": "%s",
                "args": ["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"]
              }
            }}}\
            """
                .formatted(browser))
        .getAsJsonObject();
  }

  /** Loads a page from scratch, which resets its state. */
  public void load(String page) {
    for (String each : List.of("about:blank", page)) {
      JsonObject body = new JsonObject();
      body.addProperty("url", each);
      var _ = post(session + "/url", body.toString());
    }
  }

  /** Clicks on an element. */
  public void click(String selector) {
    actOn(selector, "/click", new JsonObject());
  }

  /** Replaces the text of a field. */
  public void type(String selector, String text) {
    actOn(selector, "/clear", new JsonObject());
    JsonObject body = new JsonObject();
    body.addProperty("text", text);
    actOn(selector, "/value", body);
  }

  /** Performs an action on an element as soon as the element exists and is usable. */
  private void actOn(String selector, String action, JsonObject body) {
    JsonObject wanted = new JsonObject();
    wanted.addProperty("using", "css selector");
    wanted.addProperty("value", selector);
    await()
        .atMost(WAIT_MAX)
        .ignoreExceptionsInstanceOf(RejectedException.class)
        .until(() -> {
          JsonObject found = post(session + "/element", wanted.toString()).getAsJsonObject();
          String id = found.entrySet().iterator().next().getValue().getAsString();
          var _ = post(session + "/element/" + id + action, body.toString());
          return true;
        });
  }

  /** Presses keys in sequence on the focused element. */
  public void press(String keys) {
    JsonArray actions = new JsonArray();
    keys.codePoints()
        .mapToObj(Character::toString)
        .forEach(key -> {
          for (String type : List.of("keyDown", "keyUp")) {
            JsonObject action = new JsonObject();
            action.addProperty("type", type);
            action.addProperty("value", key);
            actions.add(action);
          }
        });
    var _ =
        post(
            session + "/actions",
            "{\"actions\": [{\"type\": \"key\", \"id\": \"keys\", \"actions\": " + actions + "}]}");
  }

  /** Returns the visible text of an element, or an empty string if the element doesn't exist. */
  public String text(String selector) {
    return run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)
        .getAsString();
  }

  /** Runs a script in the page and returns its result. */
  public JsonElement run(String script, String... arguments) {
    JsonObject body = new JsonObject();
    body.addProperty("script", script);
    JsonArray values = new JsonArray();
    List.of(arguments).forEach(values::add);
    body.add("args", values);
    return post(session + "/execute/sync", body.toString());
  }

  /** Sets the size of the window, and whether the system is in dark mode. */
  public void resize(int width, int height, boolean dark) {
    var size =
        JsonParser.parseString(
            "{\"width\": %d, \"height\": %d, \"deviceScaleFactor\": 1, \"mobile\": false}"
                .formatted(width, height));
    chromium("Emulation.setDeviceMetricsOverride", size.getAsJsonObject());
    var media =
        JsonParser.parseString(
            "{\"features\": [{\"name\": \"prefers-color-scheme\", \"value\": \"%s\"}]}"
                .formatted(dark ? "dark" : "light"));
    chromium("Emulation.setEmulatedMedia", media.getAsJsonObject());
  }

  /** Makes new requests fail, or succeed again. */
  public void setOffline(boolean offline) {
    chromium("Network.enable", new JsonObject());
    JsonObject conditions = new JsonObject();
    conditions.addProperty("offline", offline);
    conditions.addProperty("latency", 0);
    conditions.addProperty("downloadThroughput", -1);
    conditions.addProperty("uploadThroughput", -1);
    chromium("Network.emulateNetworkConditions", conditions);
  }

  /**
   * Returns the console messages since the last call, such as violations of the security policy.
   */
  public List<String> log() {
    List<String> lines = new ArrayList<>();
    post(session + "/se/log", "{\"type\": \"browser\"}")
        .getAsJsonArray()
        .forEach(line -> lines.add(line.getAsJsonObject().get("message").getAsString()));
    return lines;
  }

  /** Returns the download directory. */
  public Path downloads() {
    return directory.resolve("downloads");
  }

  /** Calls a method of the Chrome DevTools Protocol. */
  private void chromium(String method, JsonObject parameters) {
    JsonObject body = new JsonObject();
    body.addProperty("cmd", method);
    body.add("params", parameters);
    var _ = post(session + "/goog/cdp/execute", body.toString());
  }

  private JsonElement post(String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + path))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    try {
      HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
      JsonElement value = JsonParser.parseString(answer.body()).getAsJsonObject().get("value");
      if (answer.statusCode() != 200) {
        throw new RejectedException(value.getAsJsonObject().get("message").getAsString());
      }
      return value;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Thrown when the driver rejects a command. A retry may succeed. */
  private static final class RejectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RejectedException(String message) {
      super(message);
    }
  }

  @Override
  public void close() {
    http.close();
    driver.killTree();
  }
}
