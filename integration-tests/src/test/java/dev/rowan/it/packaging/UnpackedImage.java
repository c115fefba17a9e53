package dev.rowan.it.packaging;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The files and configuration of an unpacked container image.
 *
 * @param root the image's root directory
 * @param config the configuration that the image's manifest refers to
 */
record UnpackedImage(Path root, JsonObject config) {
  /** Unpacks an image into the given directory. */
  static UnpackedImage of(Path tar, Path directory) throws IOException {
    Path layout = Files.createDirectory(directory.resolve("layout"));
    Packages.unpack(tar, layout);
    JsonObject index = json(layout.resolve("index.json"));
    JsonObject manifest = blob(layout, index.getAsJsonArray("manifests").get(0));
    Path root = Files.createDirectory(directory.resolve("root"));
    for (JsonElement layer : manifest.getAsJsonArray("layers")) {
      Packages.unpack(path(layout, layer), root);
    }
    JsonObject config = blob(layout, manifest.get("config"));
    Packages.delete(layout);
    return new UnpackedImage(root, config);
  }

  private static JsonObject json(Path file) throws IOException {
    return JsonParser.parseString(Files.readString(file)).getAsJsonObject();
  }

  private static JsonObject blob(Path layout, JsonElement descriptor) throws IOException {
    return json(path(layout, descriptor));
  }

  private static Path path(Path layout, JsonElement descriptor) {
    String digest = descriptor.getAsJsonObject().get("digest").getAsString();
    return layout.resolve("blobs").resolve(digest.replace(':', '/'));
  }
}
