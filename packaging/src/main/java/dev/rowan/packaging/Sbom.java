package dev.rowan.packaging;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Generates a package's software bill of materials (SBOM) in CycloneDX JSON format. */
final class Sbom {
  private static final Gson JSON =
      new GsonBuilder().disableHtmlEscaping().setPrettyPrinting().create();

  private Sbom() {}

  /**
   * A third-party component.
   *
   * @param type the CycloneDX component type: library or platform
   * @param license an SPDX expression
   * @param purl the package URL; see https://github.com/package-url/purl-spec
   */
  record Component(String type, String name, String version, String license, String purl) {
    private JsonObject json() {
      JsonObject expression = new JsonObject();
      expression.addProperty("expression", license);
      JsonArray licenses = new JsonArray();
      licenses.add(expression);
      JsonObject json = new JsonObject();
      json.addProperty("type", type);
      json.addProperty("bom-ref", purl);
      json.addProperty("name", name);
      json.addProperty("version", version);
      json.add("licenses", licenses);
      json.addProperty("purl", purl);
      return json;
    }
  }

  /** Returns the SBOM from the given file, extended with additional components. */
  static String with(Path list, List<Component> more) throws IOException {
    JsonObject bom = JsonParser.parseString(Files.readString(list)).getAsJsonObject();
    JsonElement components = bom.get("components");
    more.forEach(component -> components.getAsJsonArray().add(component.json()));
    return JSON.toJson(bom);
  }
}
