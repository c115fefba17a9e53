package dev.rowan.packaging;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;

/**
 * Writes an image as a tar archive in the Open Container Initiative's layout. The archive also
 * contains the manifest that older versions of Docker need. The output is reproducible: the same
 * content always produces the same bytes.
 */
final class OciLayout {
  private static final String TYPES = "application/vnd.oci.image.";
  private static final String BLOBS = "blobs/sha256/";
  private static final Gson JSON = new GsonBuilder().disableHtmlEscaping().create();

  private final Path work;
  private final Instant time;
  private final List<Entry> entries = new ArrayList<>();
  private final List<Blob> layers = new ArrayList<>();
  private final List<String> diffIds = new ArrayList<>();

  /**
   * Creates an image without layers. Layers are stored in the {@code work} directory until the
   * image is written.
   */
  OciLayout(Path work, Instant time) {
    this.work = work;
    this.time = time;
    entries.add(Entry.Directory.of("blobs"));
    entries.add(Entry.Directory.of("blobs/sha256"));
  }

  /** A blob of the image, with the fields of its OCI descriptor. */
  private record Blob(String type, String digest, long size) {
    Map<String, Object> descriptor() {
      return new TreeMap<>(Map.of("mediaType", type, "digest", "sha256:" + digest, "size", size));
    }
  }

  /** Adds a layer on top of the earlier ones. */
  void layer(List<Entry> files) throws IOException {
    Path file = work.resolve("layer" + layers.size());
    MessageDigest packed = sha256();
    MessageDigest plain = sha256();
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file));
        OutputStream gzip = new GZIPOutputStream(new DigestOutputStream(out, packed));
        OutputStream tar = new DigestOutputStream(gzip, plain)) {
      Tar.write(tar, time, files);
    }
    String digest = HexFormat.of().formatHex(packed.digest());
    entries.add(new Entry.File(BLOBS + digest, Entry.FILE_MODE, file));
    layers.add(new Blob(TYPES + "layer.v1.tar+gzip", digest, Files.size(file)));
    diffIds.add("sha256:" + HexFormat.of().formatHex(plain.digest()));
  }

  /**
   * Writes the image.
   *
   * @param config the runtime configuration of containers, using the keys of the image
   *     specification
   * @param name the name and tag in Docker, such as rowan:1.0
   */
  void write(Path target, Architecture machine, Map<String, Object> config, String name)
      throws IOException {
    Map<String, Object> image = new TreeMap<>();
    image.put("architecture", machine.name);
    image.put("os", "linux");
    image.put("created", time.toString());
    image.put("config", config);
    image.put("rootfs", Map.of("type", "layers", "diff_ids", diffIds));
    Blob configuration = add("config.v1+json", image);
    Map<String, Object> manifest = new TreeMap<>();
    manifest.put("schemaVersion", 2);
    manifest.put("mediaType", TYPES + "manifest.v1+json");
    manifest.put("config", configuration.descriptor());
    manifest.put("layers", layers.stream().map(Blob::descriptor).toList());
    Blob manifestBlob = add("manifest.v1+json", manifest);
    Map<String, Object> indexEntry = manifestBlob.descriptor();
    indexEntry.put("platform", Map.of("architecture", machine.name, "os", "linux"));
    indexEntry.put(
        "annotations",
        Map.of(
            "io.containerd.image.name",
            "docker.io/library/" + name,
            "org.opencontainers.image.ref.name",
            name.substring(name.indexOf(':') + 1)));
    Map<String, Object> index = new TreeMap<>();
    index.put("schemaVersion", 2);
    index.put("mediaType", TYPES + "index.v1+json");
    index.put("manifests", List.of(indexEntry));
    entries.add(new Entry.Text("index.json", Entry.FILE_MODE, json(index)));
    entries.add(
        new Entry.Text("oci-layout", Entry.FILE_MODE, "{\"imageLayoutVersion\":\"1.0.0\"}"));
    entries.add(new Entry.Text("manifest.json", Entry.FILE_MODE, forDocker(configuration, name)));
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(target))) {
      Tar.write(out, time, entries);
    }
  }

  private String forDocker(Blob configuration, String name) {
    Map<String, Object> image = new TreeMap<>();
    image.put("Config", BLOBS + configuration.digest());
    image.put("RepoTags", List.of(name));
    image.put("Layers", layers.stream().map(layer -> BLOBS + layer.digest()).toList());
    return json(List.of(image));
  }

  /**
   * Returns JSON with the keys in alphabetical order, so that the same content always has the same
   * digest.
   */
  private static String json(Object content) {
    return JSON.toJson(sorted(content));
  }

  private static Object sorted(Object value) {
    return switch (value) {
      case Map<?, ?> map -> {
        Map<String, Object> names = new TreeMap<>();
        map.forEach((name, each) -> names.put(String.valueOf(name), sorted(each)));
        yield names;
      }
      case List<?> list -> list.stream().map(OciLayout::sorted).toList();
      default -> value;
    };
  }

  private Blob add(String type, Map<String, Object> content) {
    String json = json(content);
    byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
    String digest = HexFormat.of().formatHex(sha256().digest(bytes));
    entries.add(new Entry.Text(BLOBS + digest, Entry.FILE_MODE, json));
    return new Blob(TYPES + type, digest, bytes.length);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
