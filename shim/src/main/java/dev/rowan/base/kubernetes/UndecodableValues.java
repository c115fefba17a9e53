package dev.rowan.base.kubernetes;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Recognizes objects and Secrets that can't be decoded, using only their keys and raw bytes. Such
 * values are in CBOR, are damaged, or exceed a limit. When in doubt, a value is treated as a
 * Secret.
 */
public final class UndecodableValues {
  /**
   * The prefix of a value in CBOR, which kube-apiserver writes if the feature gate
   * CBORServingAndStorage is enabled.
   */
  public static final ByteString CBOR = ByteString.fromHex("d9d9f7");

  private static final ByteString SECRETS = ByteString.copyFromUtf8("/registry/secrets/");

  /**
   * Matches the key of a Secret under any --etcd-prefix. Other applications may use keys of this
   * form too.
   */
  private static final Pattern SECRET_KEY = Pattern.compile("/secrets/[^/]++/[^/]++\\z");

  /**
   * Matches the type of a Secret in protobuf, including the base64 form that kube-apiserver wrote
   * to etcd 2.
   */
  private static final Pattern IN_PROTOBUF =
      Pattern.compile("\\x02v1\\x12\\x06Secret|\\AazhzAAoMCgJ2MRIGU2VjcmV0");

  /**
   * Matches {@code kind: Secret} in JSON, YAML and CBOR. In CBOR, the word Secret is preceded by
   * the header of a six-byte string.
   */
  private static final Pattern KIND =
      Pattern.compile("kind(?:[\\s\"':]++Secret\\b|[Ff]Secret|[Xx]\\x06Secret)");

  /**
   * Matches the apiVersion v1 in each format. Custom resources of the kind Secret don't match,
   * because their version is prefixed with a group.
   */
  private static final Pattern VERSION =
      Pattern.compile("apiVersion(?:[\\s\"':]++v1\\b|[Bb]v1|[Xx]\\x02v1)");

  private UndecodableValues() {}

  /**
   * Returns whether a value that isn't a {@link KubernetesObject} may be a Secret, and must
   * therefore be hidden.
   */
  public static boolean mayBeSecret(ByteString key, ByteString stored) {
    ByteString value = CompressedValues.unpack(stored);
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
    // Require a data field too, because an object that only refers to a Secret also contains the
    // Secret's kind and apiVersion.
    return IN_PROTOBUF.matcher(text).find()
        || (KIND.matcher(text).find()
            && VERSION.matcher(text).find()
            && (text.contains("data") || text.contains("stringData")));
  }

  /**
   * Returns whether an object of another kind is stored under a Secret's key. Such an object may be
   * a Secret whose kind field is damaged.
   */
  static boolean isAtSecretKey(ByteString key, KubernetesObject object) {
    return key.startsWith(SECRETS)
        || (SECRET_KEY.matcher(characters(key)).find()
            && object.group().isEmpty()
            && !object.isBuiltIn());
  }

  /** Returns whether a value looks as if kube-apiserver wrote it. */
  public static boolean mayBeObject(ByteString value) {
    return value.startsWith(KubernetesObject.PROTOBUF)
        || value.startsWith(CBOR)
        || value.startsWith(CompressedValues.MAGIC)
        || containsApiVersion(value);
  }

  static boolean containsApiVersion(ByteString value) {
    return characters(value).contains("apiVersion");
  }

  /** Converts the bytes to a string with one character per byte. */
  private static String characters(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }
}
