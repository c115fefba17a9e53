package dev.rowan.features.history.kubernetes;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Test helpers that build objects in kube-apiserver's JSON storage format and generate manifests
 * for them.
 */
final class StoredObjects {
  private StoredObjects() {}

  /** Converts each document of a YAML stream to a stored object. */
  static List<KubernetesObject> objects(String yaml) {
    List<KubernetesObject> objects = new ArrayList<>();
    for (Object document : new Load(LoadSettings.builder().build()).loadAllFromString(yaml)) {
      ByteString json = ByteString.copyFromUtf8(new Gson().toJson(document));
      objects.add(Objects.requireNonNull(KubernetesObject.of(json)));
    }
    return objects;
  }

  /** Returns the manifests for the objects in a YAML stream, including the values of Secrets. */
  static List<String> manifests(String yaml) {
    Manifests manifests = new Manifests(true);
    objects(yaml).forEach(each -> manifests.add(each, 0));
    return documents(manifests);
  }

  /** Returns the documents and comments that the manifest file would contain. */
  static List<String> documents(Manifests manifests) {
    return all(manifests).stream().map(Manifest::yaml).filter(yaml -> !yaml.isEmpty()).toList();
  }

  static List<Manifest> all(Manifests manifests) {
    List<Manifest> all = new ArrayList<>();
    manifests.iterator().forEachRemaining(all::add);
    return all;
  }
}
