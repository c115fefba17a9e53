package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A Kubernetes object as kube-apiserver stores it: in protobuf, in JSON (custom resources), in
 * YAML, compressed or encrypted. An instance keeps the uncompressed value, and decodes it within
 * the limits of a {@link DecodeBudget} each time that it is needed. Immutable.
 */
public final class KubernetesObject {
  /** The prefix of a runtime.Unknown message, which wraps the object's own message. */
  static final ByteString PROTOBUF = ByteString.copyFrom(new byte[] {'k', '8', 's', 0});

  private static final ByteString ENCRYPTED = ByteString.copyFromUtf8("k8s:enc:");

  /**
   * Matches the encryption provider and key, such as aescbc:v1:key1 or kms:v2:vault, which precede
   * the ciphertext in an encrypted value.
   */
  private static final Pattern PROVIDER = Pattern.compile("[a-z]+(:[^:\\p{Cc}]+){0,2}(?=:)");

  private static final int PROVIDER_BYTES_MAX = 300;

  private enum Format {
    PROTOBUF,
    JSON,
    YAML,
    ENCRYPTED
  }

  private final String apiVersion;
  private final String kind;
  private final Metadata metadata;
  private final Format format;

  /** The object's protobuf message or text, or the encrypted value. */
  private final ByteString content;

  /** The key under which the object is stored, or empty if the key is unknown. */
  private final ByteString key;

  private KubernetesObject(
      String apiVersion,
      String kind,
      Metadata metadata,
      Format format,
      ByteString content,
      ByteString key) {
    this.apiVersion = Metadata.truncate(apiVersion);
    this.kind = Metadata.truncate(kind);
    this.metadata = metadata;
    this.format = format;
    this.content = content;
    this.key = key;
  }

  /**
   * Returns the object in a stored value, or null if the value is not recognized as an object. Use
   * this method when the key is unknown.
   */
  public static @Nullable KubernetesObject of(ByteString value) {
    return of(ByteString.EMPTY, value);
  }

  /** Returns the object in a stored value, or null if the value is not recognized as an object. */
  public static @Nullable KubernetesObject of(ByteString key, ByteString stored) {
    ByteString value = CompressedValues.unpack(stored);
    if (value.startsWith(ENCRYPTED)) {
      return new KubernetesObject("", "", Metadata.NONE, Format.ENCRYPTED, value, key);
    }
    if (value.startsWith(PROTOBUF)) {
      return ofProtobuf(key, value.substring(PROTOBUF.size()));
    }
    if (isJson(value)) {
      return ofText(key, value, Format.JSON);
    }
    return UndecodableValues.containsApiVersion(value) ? ofText(key, value, Format.YAML) : null;
  }

  private static boolean isJson(ByteString value) {
    return !value.isEmpty() && value.byteAt(0) == '{';
  }

  private static String provider(ByteString value) {
    ByteString start = value.substring(ENCRYPTED.size());
    start = start.substring(0, Math.min(start.size(), PROVIDER_BYTES_MAX));
    Matcher matcher = PROVIDER.matcher(start.toString(StandardCharsets.ISO_8859_1));
    return matcher.lookingAt() ? matcher.group() : "an unknown provider";
  }

  private static @Nullable KubernetesObject ofProtobuf(ByteString key, ByteString unknown) {
    String[] type = {"", ""};
    ByteString content = ByteString.EMPTY;
    try {
      CodedInputStream input = unknown.newCodedInput();
      for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
        switch (WireFormat.getTagFieldNumber(tag)) {
          case 1 -> type = typeMeta(input.readBytes().newCodedInput());
          case 2 -> content = input.readBytes();
          default -> input.skipField(tag);
        }
      }
    } catch (IOException e) {
      return null;
    }
    if (type[1].isEmpty()) {
      return null;
    }
    Format format = isJson(content) ? Format.JSON : Format.PROTOBUF;
    KubernetesObject inner = format == Format.JSON ? ofText(key, content, format) : null;
    if (inner != null && inner.isSecret()) {
      return inner;
    }
    return new KubernetesObject(
        type[0], type[1], Metadata.ofProtobuf(content), format, content, key);
  }

  private static String[] typeMeta(CodedInputStream input) throws IOException {
    String[] type = {"", ""};
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      int number = WireFormat.getTagFieldNumber(tag);
      if (number == 1 || number == 2) {
        type[number - 1] = input.readString();
      } else {
        input.skipField(tag);
      }
    }
    return type;
  }

  /**
   * Returns the object in a JSON or YAML value, or null if there is none. A value that exceeds a
   * decoding limit still counts as an object if its kind could be read. A damaged Secret also
   * counts as an object.
   */
  private static @Nullable KubernetesObject ofText(ByteString key, ByteString text, Format format) {
    JsonObject head = new JsonObject();
    boolean damaged = false;
    try {
      if (format == Format.JSON) {
        Json.readHead(text, head);
      } else {
        YamlReader.read(text, head);
      }
    } catch (IOException e) {
      damaged = true;
    } catch (LimitException e) {
      // The exception is ignored, because printing the object hits the same limit and reports it.
    }
    String apiVersion = ServedVersion.of(Json.text(head, "apiVersion"));
    String kind = Json.text(head, "kind");
    if (apiVersion.isEmpty() || kind.isEmpty()) {
      return null;
    }
    Metadata metadata = Metadata.of(Json.object(head, "metadata"));
    KubernetesObject object = new KubernetesObject(apiVersion, kind, metadata, format, text, key);
    return damaged && !object.is("", "Secret") ? null : object;
  }

  /** Returns the API version, such as apps/v1, or an empty string if the object is encrypted. */
  public String apiVersion() {
    return apiVersion;
  }

  /** Returns the kind, such as Deployment, or an empty string if the object is encrypted. */
  public String kind() {
    return kind;
  }

  /** Returns the namespace, or an empty string if the object has none or is encrypted. */
  public String namespace() {
    return metadata.namespace();
  }

  /** Returns the name, or an empty string if the object is encrypted. */
  public String name() {
    return metadata.name();
  }

  /**
   * Returns the UID, which distinguishes the object from a later one with the same name. The UID is
   * empty if the object is encrypted.
   */
  public String uid() {
    return metadata.uid();
  }

  /**
   * Returns the provider and key with which the object is encrypted, such as aescbc:v1:key1, or
   * null if it isn't encrypted.
   */
  public @Nullable String encryption() {
    return format == Format.ENCRYPTED ? provider(content) : null;
  }

  /**
   * Returns whether the object is treated as a Secret, whose values are hidden unless the user asks
   * to see them.
   */
  public boolean isSecret() {
    return format != Format.ENCRYPTED
        && (is("", "Secret") || UndecodableValues.isAtSecretKey(key, this));
  }

  /**
   * Returns whether the value is stored as YAML, and is therefore human-readable without
   * conversion.
   */
  public boolean isYaml() {
    return format == Format.YAML;
  }

  /** Returns the key under which the object is stored, or an empty key if it is unknown. */
  public ByteString key() {
    return key;
  }

  /**
   * Returns whether deletion of the object has been requested, but Kubernetes hasn't removed it
   * yet.
   */
  public boolean isTerminating() {
    return metadata.terminating();
  }

  public boolean hasFinalizers() {
    return metadata.hasFinalizers();
  }

  /** Returns the object's protobuf message or text, or the encrypted value. */
  public ByteString content() {
    return content;
  }

  public boolean isProtobuf() {
    return format == Format.PROTOBUF;
  }

  /** Returns the size in bytes of the value that this instance keeps in memory. */
  public long bytes() {
    return content.size();
  }

  /** Returns a copy that keeps only the identity of the object and of its controller. */
  public KubernetesObject withoutValue() {
    return new KubernetesObject(apiVersion, kind, metadata, format, ByteString.EMPTY, key);
  }

  /**
   * Returns the reference to the object's controller. All its fields are empty if the object has no
   * controller.
   */
  public Metadata.Owner controller() {
    return metadata.controller();
  }

  /**
   * Returns whether the object has the given API group and kind, in any version. The core group,
   * which includes Pods, is "".
   */
  public boolean is(String group, String ofKind) {
    return kind.equals(ofKind) && group().equals(group);
  }

  /** Returns whether the object is of a built-in kind rather than a custom resource. */
  public boolean isBuiltIn() {
    return group().equals("apiextensions.k8s.io") || MessageTypes.of(apiVersion, kind) != null;
  }

  public String group() {
    return apiVersion.substring(0, Math.max(0, apiVersion.indexOf('/')));
  }

  /** Decodes the object like {@link #decode}, but returns null on failure. */
  public @Nullable JsonObject tree() {
    try {
      return decode();
    } catch (IOException | LimitException e) {
      return null;
    }
  }

  /**
   * Decodes the object into a new tree, omitting its managed fields.
   *
   * @throws IOException if the object is encrypted, damaged, or of an unknown kind
   * @throws LimitException if the object exceeds a limit
   */
  public JsonObject decode() throws IOException {
    JsonObject tree = storedTree();
    Json.object(tree, "metadata").remove("managedFields");
    ServedVersion.convert(tree);
    return tree;
  }

  /** Like {@link #decode}, but returns the object as it is stored. */
  public JsonObject storedTree() throws IOException {
    return switch (format) {
      case ENCRYPTED -> throw new IOException("the object is encrypted");
      case PROTOBUF -> treeOfProtobuf();
      case JSON -> treeOfJson();
      case YAML -> YamlReader.read(content, new JsonObject());
    };
  }

  private JsonObject treeOfJson() throws IOException {
    DecodeBudget.requireDecodable(content.size());
    return Json.parse(content, new DecodeBudget()).getAsJsonObject();
  }

  private JsonObject treeOfProtobuf() throws IOException {
    MessageType type = MessageTypes.of(apiVersion, kind);
    if (type == null) {
      throw new IOException("the kind is unknown");
    }
    DecodeBudget.requireDecodable(content.size());
    JsonObject tree = ProtobufReader.read(content, type);
    tree.addProperty("apiVersion", apiVersion);
    tree.addProperty("kind", kind);
    return tree;
  }
}
