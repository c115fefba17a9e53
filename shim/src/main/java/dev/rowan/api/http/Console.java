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
 * The console: a page that shows the store in a browser. It has no access of its own. Its scripts
 * call the {@link Gateway} with the user's token. Holds its files in memory. Immutable.
 */
public final class Console {
  static final String PATH = "/console";

  /** The files in this package's directory of resources. The first one is the page. */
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
   * Lets the page load its own files and call its own server, and nothing else. Text never becomes
   * markup: the browser rejects scripts that try (Trusted Types).
   */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  private static final List<Answer.Header> HEADERS =
      List.of(
          new Answer.Header("Content-Security-Policy", POLICY),
          new Answer.Header("X-Content-Type-Options", "nosniff"),
          new Answer.Header("X-Frame-Options", "DENY"),
          new Answer.Header("Referrer-Policy", "no-referrer"),
          new Answer.Header("Cache-Control", "no-cache"),
          new Answer.Header("Vary", "Accept-Encoding"));

  private static final int TAG_BYTES = 12;
  private static final Pattern NOT_ACCEPTED = Pattern.compile("q=0(\\.0*)?$");

  private final Map<String, File> files = new HashMap<>();

  /** Reads the files. */
  public Console() {
    FILES.forEach(name -> files.put(PATH + "/" + name, File.read(name)));
    files.put(PATH + "/", File.read(FILES.getFirst()));
  }

  /**
   * One encoding of a file.
   *
   * @param tag its ETag
   * @param known the answer to a client that has the file already
   */
  private record Encoded(String tag, Answer whole, Answer known) {
    static Encoded of(String tag, ByteString body, List<Answer.Header> headers) {
      List<Answer.Header> all = new ArrayList<>(HEADERS);
      all.addAll(headers);
      all.add(new Answer.Header("ETag", tag));
      return new Encoded(
          tag,
          new Answer(HttpResponseStatus.OK, all, body),
          new Answer(HttpResponseStatus.NOT_MODIFIED, all, body));
    }
  }

  private record File(Encoded plain, Encoded compressed) {
    static File read(String name) {
      byte[] content = content(name);
      String hash = hash(content);
      String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
      var typed = new Answer.Header("Content-Type", Objects.requireNonNull(type, name));
      return new File(
          Encoded.of('"' + hash + '"', ByteString.copyFrom(content), List.of(typed)),
          Encoded.of(
              '"' + hash + "-gzip\"",
              compressed(content),
              List.of(typed, new Answer.Header("Content-Encoding", "gzip"))));
    }

    private static byte[] content(String name) {
      try (InputStream resource = Console.class.getResourceAsStream("console/" + name)) {
        if (resource == null) {
          throw new IllegalStateException("this build lacks the console's file " + name);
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
        throw new UncheckedIOException("memory does not fail to be written", e);
      }
      return bytes.toByteString();
    }

    private static String hash(byte[] content) {
      byte[] hash = Digests.sha256().digest(content);
      return HexFormat.of().formatHex(hash, 0, TAG_BYTES);
    }
  }

  /** Whether a path is the console's. */
  static boolean serves(String path) {
    return path.equals(PATH) || path.startsWith(PATH + "/");
  }

  /** Answers a request by its head. */
  Answer answer(HttpMethod method, String path, HttpHeaders headers) {
    if (!method.equals(HttpMethod.GET) && !method.equals(HttpMethod.HEAD)) {
      return Answer.methodNotAllowed();
    }
    if (path.equals(PATH)) {
      // Relative, because a proxy may serve Rowan below a path of its own.
      return Answer.empty(HttpResponseStatus.MOVED_PERMANENTLY).with("Location", "console/");
    }
    File file = files.get(path);
    if (file == null) {
      return Answer.notFound();
    }
    boolean gzip =
        list(headers, HttpHeaderNames.ACCEPT_ENCODING)
            .anyMatch(coding -> coding.startsWith("gzip") && !NOT_ACCEPTED.matcher(coding).find());
    Encoded encoded = gzip ? file.compressed : file.plain;
    // Proxies may have marked the tag as weak.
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
