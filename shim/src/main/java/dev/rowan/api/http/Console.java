package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import dev.rowan.support.Digests;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/**
 * Serves the console, a web page for browsing the store. The console has no privileges of its own,
 * because its scripts call the {@link Gateway} with the user's token. The files are kept in memory.
 * Immutable.
 */
public final class Console {
  static final String PATH = "/console";

  private static final String DIRECTORY = "/dev/rowan/features/history/console/";

  /** The files in that resource directory. The first file is the HTML page. */
  static final List<String> FILES =
      List.of(
          "index.html",
          "console.css",
          "rowan.svg",
          "main.js",
          "activity.js",
          "api.js",
          "bytes.js",
          "changes.js",
          "diff.js",
          "elements.js",
          "explain.js",
          "format.js",
          "heartbeat.js",
          "incidents.js",
          "keys.js",
          "kubernetes.js",
          "live.js",
          "login.js",
          "moment.js",
          "object.js",
          "place.js",
          "roles.js",
          "rows.js",
          "scope.js",
          "status.js",
          "store.js",
          "timeline.js",
          "undelete.js",
          "value.js");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  /**
   * The content security policy, which only lets the page load its own files and call its own
   * server. It also enables Trusted Types, so that the browser stops scripts from inserting text as
   * markup.
   */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  private static final List<BufferedResponse.Header> HEADERS =
      List.of(
          new BufferedResponse.Header("Content-Security-Policy", POLICY),
          new BufferedResponse.Header("X-Content-Type-Options", "nosniff"),
          new BufferedResponse.Header("X-Frame-Options", "DENY"),
          new BufferedResponse.Header("Referrer-Policy", "no-referrer"),
          new BufferedResponse.Header("Cache-Control", "no-cache"),
          new BufferedResponse.Header("Vary", "Accept-Encoding"));

  private static final int TAG_BYTES = 12;
  private static final Pattern NOT_ACCEPTED = Pattern.compile("q=0(\\.0*)?$");

  private final Map<String, File> files = new HashMap<>();

  /** Loads the console's files into memory. */
  public Console() {
    FILES.forEach(name -> files.put(PATH + "/" + name, File.read(name)));
    files.put(PATH + "/", File.read(FILES.getFirst()));
  }

  /**
   * A console file in one content encoding, such as gzip.
   *
   * @param tag the ETag of this encoding
   * @param known the response for a client that has already cached the file
   */
  private record Encoded(String tag, BufferedResponse whole, BufferedResponse known) {
    static Encoded of(String tag, ByteString body, List<BufferedResponse.Header> headers) {
      List<BufferedResponse.Header> all = new ArrayList<>(HEADERS);
      all.addAll(headers);
      all.add(new BufferedResponse.Header("ETag", tag));
      return new Encoded(
          tag,
          new BufferedResponse(HttpResponseStatus.OK, all, body),
          new BufferedResponse(HttpResponseStatus.NOT_MODIFIED, all, body));
    }
  }

  private record File(Encoded plain, Encoded compressed) {
    static File read(String name) {
      byte[] content = content(name);
      String hash = hash(content);
      String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
      var typed = new BufferedResponse.Header("Content-Type", Objects.requireNonNull(type, name));
      return new File(
          Encoded.of('"' + hash + '"', ByteString.copyFrom(content), List.of(typed)),
          Encoded.of(
              '"' + hash + "-gzip\"",
              compressed(content),
              List.of(typed, new BufferedResponse.Header("Content-Encoding", "gzip"))));
    }

    private static byte[] content(String name) {
      try (InputStream resource = Console.class.getResourceAsStream(DIRECTORY + name)) {
        if (resource == null) {
          throw new IllegalStateException("this build is missing the console file " + name);
        }
        return resource.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private static ByteString compressed(byte[] content) {
      var bytes = ByteString.newOutput();
      try (var gzip = new GZIPOutputStream(bytes)) {
        gzip.write(content);
      } catch (IOException e) {
        throw new UncheckedIOException("unexpected failure writing to an in-memory buffer", e);
      }
      return bytes.toByteString();
    }

    private static String hash(byte[] content) {
      byte[] hash = Digests.sha256().digest(content);
      return HexFormat.of().formatHex(hash, 0, TAG_BYTES);
    }
  }

  /** Returns whether a path belongs to the console. */
  static boolean serves(String path) {
    return path.equals(PATH) || path.startsWith(PATH + "/");
  }

  /** Returns the response to a request, based on its method, path and headers. */
  BufferedResponse answer(HttpMethod method, String path, HttpHeaders headers) {
    if (!method.equals(HttpMethod.GET) && !method.equals(HttpMethod.HEAD)) {
      return BufferedResponse.methodNotAllowed();
    }
    if (path.equals(PATH)) {
      // The redirect is relative because a proxy may serve Rowan under a path prefix.
      return BufferedResponse.empty(HttpResponseStatus.MOVED_PERMANENTLY)
          .with("Location", "console/");
    }
    File file = files.get(path);
    if (file == null) {
      return BufferedResponse.notFound();
    }
    boolean gzip =
        list(headers, HttpHeaderNames.ACCEPT_ENCODING)
            .anyMatch(coding -> coding.startsWith("gzip") && !NOT_ACCEPTED.matcher(coding).find());
    Encoded encoded = gzip ? file.compressed : file.plain;
    // Only the suffix is compared, because a proxy may have marked the ETag as weak.
    boolean known =
        list(headers, HttpHeaderNames.IF_NONE_MATCH).anyMatch(tag -> tag.endsWith(encoded.tag));
    return known ? encoded.known : encoded.whole;
  }

  private static Stream<String> list(HttpHeaders headers, CharSequence name) {
    return headers.getAll(name).stream()
        .flatMap(value -> Arrays.stream(value.split(",", -1)))
        .map(String::strip);
  }
}
