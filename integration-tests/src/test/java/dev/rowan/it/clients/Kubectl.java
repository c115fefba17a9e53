package dev.rowan.it.clients;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Applies manifests in the same way as kubectl. */
record Kubectl(KubernetesApi api) {
  static final String UNKNOWN_KIND = "no matches for kind";

  /**
   * Applies a file as {@code kubectl apply --server-side -f} does. All kinds are looked up before
   * anything is applied, so a file that contains both a CustomResourceDefinition and its resources
   * must be applied twice.
   *
   * @return the errors; an error doesn't prevent the remaining objects from being applied
   */
  List<String> apply(String file) throws IOException, InterruptedException {
    List<String> errors = new ArrayList<>();
    Map<String, String> paths = new LinkedHashMap<>();
    for (String document : file.split("(?m)^---$", -1)) {
      if (document.contains("apiVersion:")) { // Skip documents that contain only comments.
        String path = path(object(document));
        if (path.isEmpty()) {
          errors.add(UNKNOWN_KIND + " of" + document);
        } else {
          paths.put(path, document);
        }
      }
    }
    for (Map.Entry<String, String> each : paths.entrySet()) {
      HttpResponse<String> answer =
          api.apply(
              each.getKey() + "?fieldManager=kubectl&fieldValidation=Strict", each.getValue());
      if (answer.statusCode() / 100 != 2) {
        errors.add(answer.body() + each.getValue());
      }
    }
    return errors;
  }

  /** Returns the API path of an object, or "" if its kind isn't served. */
  String path(KubernetesObject object) throws IOException, InterruptedException {
    return api.path(object.apiVersion(), object.kind(), object.namespace(), object.name());
  }

  private static KubernetesObject object(String yaml) {
    Object tree = new Load(LoadSettings.builder().build()).loadFromString(yaml);
    ByteString json = ByteString.copyFromUtf8(new Gson().toJson(tree));
    return Objects.requireNonNull(KubernetesObject.of(json));
  }
}
