package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.LimitException;
import java.io.IOException;

/** Prints a stored object for a person. */
public final class ObjectYaml {
  private ObjectYaml() {}

  /**
   * Returns the object as kubectl prints it. resourceVersion is omitted, because it is derived from
   * the revision and isn't stored in the value. An object that is damaged or exceeds a decoding
   * limit is shown in its stored form, with a comment that explains why.
   *
   * @param showSecrets whether to show the values of Secrets
   */
  public static String of(KubernetesObject object, boolean showSecrets) {
    boolean hidden = !showSecrets && object.isSecret();
    try {
      JsonObject tree = object.decode();
      if (hidden) {
        SecretValues.hideCopies(tree);
        var _ = SecretValues.hide(tree);
      }
      return YamlPrinter.print(tree);
    } catch (IOException e) {
      return RawValues.describe(object, object.content(), hidden, null);
    } catch (LimitException e) {
      return RawValues.describe(object, object.content(), hidden, e);
    }
  }
}
