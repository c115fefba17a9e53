package dev.rowan.base.kubernetes;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Recognises objects and Secrets that can't be decoded, by their keys and bytes: those in CBOR,
 * damaged ones, and those beyond a limit. In doubt, a value counts as a Secret.
 */
public final class Lookalikes {
  /** The prefix of the values that kube-apiserver stores with CBORServingAndStorage. */
  static final ByteString CBOR = ByteString.fromHex("d9d9f7");

  private static final ByteString SECRETS = ByteString.copyFromUtf8("/registry/secrets/");

  /** A Secret's key below any --etcd-prefix. Other programs may have such keys too. */
  private static final Pattern SECRET_KEY = Pattern.compile("/secrets/[^/]++/[^/]++\\z");

  /** The type in protobuf, also in the base64 that kube-apiserver wrote to etcd 2. */
  private static final Pattern IN_PROTOBUF =
      Pattern.compile("\\x02v1\\x12\\x06Secret|\\AazhzAAoMCgJ2MRIGU2VjcmV0");

  /** The kind in JSON and YAML, or in CBOR after the header of a string of six bytes. */
  private static final Pattern KIND =
      Pattern.compile("kind(?:[\\s\"':]++Secret\\b|[Ff]Secret|[Xx]\\x06Secret)");

  /** The version, in each format. Custom resources of the kind Secret have a group before it. */
  private static final Pattern VERSION =
      Pattern.compile("apiVersion(?:[\\s\"':]++v1\\b|[Bb]v1|[Xx]\\x02v1)");

  private Lookalikes() {}

  /** Whether a value that isn't a {@link KubernetesObject} must be hidden. */
  public static boolean mayBeSecret(ByteString key, ByteString value) {
    if (key.startsWith(SECRETS)) {
      return !value.isEmpty();
    }
    if (SECRET_KEY.matcher(characters(key)).find() && mayBeObject(value)) {
      return true;
    }
    String text = characters(value);
    if (!text.contains("Secret") && !text.startsWith("azhz")) {
      return false;
    }
    // A reference to a Secret has a kind and a version, but no data.
    return IN_PROTOBUF.matcher(text).find()
        || (KIND.matcher(text).find()
            && VERSION.matcher(text).find()
            && (text.contains("data") || text.contains("stringData")));
  }

  /** Whether an object of another kind has a Secret's key. Its kind may be damaged. */
  static boolean isAtSecretKey(ByteString key, KubernetesObject object) {
    return key.startsWith(SECRETS)
        || (SECRET_KEY.matcher(characters(key)).find()
            && object.group().isEmpty()
            && !object.isBuiltIn());
  }

  /** Whether a value looks like one that kube-apiserver wrote. */
  static boolean mayBeObject(ByteString value) {
    return value.startsWith(KubernetesObject.PROTOBUF)
        || value.startsWith(CBOR)
        || namesVersion(value);
  }

  static boolean namesVersion(ByteString value) {
    return characters(value).contains("apiVersion");
  }

  /** One character for each byte. */
  private static String characters(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }
}
