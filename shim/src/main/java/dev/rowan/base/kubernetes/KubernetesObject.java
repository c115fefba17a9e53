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
 * An object as kube-apiserver stores it: in protobuf, in JSON (custom resources), in YAML, or
 * encrypted. It holds the value and decodes it whenever it is printed, within a {@link Budget}.
 * Immutable.
 */
public final class KubernetesObject {
  /** The prefix of a runtime.Unknown message, which wraps the object's own message. */
  static final ByteString PROTOBUF = ByteString.copyFrom(new byte[] {'k', '8', 's', 0});

  private static final ByteString ENCRYPTED = ByteString.copyFromUtf8("k8s:enc:");

  /** Such as aescbc:v1:key1 or kms:v2:vault, between the prefix and the encrypted bytes. */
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

  /** The object's message or text, or the encrypted value. */
  private final ByteString content;

  /** Empty if it isn't known. */
  private final ByteString key;

  private KubernetesObject(
      String apiVersion,
      String kind,
      Metadata metadata,
      Format format,
      ByteString content,
      ByteString key) {
    this.apiVersion = Metadata.cut(apiVersion);
    this.kind = Metadata.cut(kind);
    this.metadata = metadata;
    this.format = format;
    this.content = content;
    this.key = key;
  }

  /** The object in a value whose key isn't known, or null. */
  public static @Nullable KubernetesObject of(ByteString value) {
    return of(ByteString.EMPTY, value);
  }

  /** The object in a value of the store, or null if Rowan finds none. */
  public static @Nullable KubernetesObject of(ByteString key, ByteString value) {
    if (value.startsWith(ENCRYPTED)) {
      return new KubernetesObject("", "", Metadata.NONE, Format.ENCRYPTED, value, key);
    }
    if (value.startsWith(PROTOBUF)) {
      return ofProtobuf(key, value.substring(PROTOBUF.size()));
    }
    if (isJson(value)) {
      return ofText(key, value, Format.JSON);
    }
    return Lookalikes.namesVersion(value) ? ofText(key, value, Format.YAML) : null;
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
   * A text beyond a limit counts as an object if its kind was read before the limit. A damaged
   * Secret counts as an object too.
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
      // Printing reaches the limit again, and names it.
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

  /** Such as apps/v1; empty if the object is encrypted. */
  public String apiVersion() {
    return apiVersion;
  }

  /** Such as Deployment; empty if the object is encrypted. */
  public String kind() {
    return kind;
  }

  /** Empty if the object has none, or is encrypted. */
  public String namespace() {
    return metadata.namespace();
  }

  /** Empty if the object is encrypted. */
  public String name() {
    return metadata.name();
  }

  /**
   * Distinguishes an object from a later one of the same name. Empty if the object is encrypted.
   */
  public String uid() {
    return metadata.uid();
  }

  /** The provider and key that the object is encrypted with, such as aescbc:v1:key1, or null. */
  public @Nullable String encryption() {
    return format == Format.ENCRYPTED ? provider(content) : null;
  }

  /** Whether its values are hidden unless a user requests them. */
  public boolean isSecret() {
    return format != Format.ENCRYPTED && (is("", "Secret") || Lookalikes.isAtSecretKey(key, this));
  }

  /** Whether the value is YAML already, which people can read as it is. */
  public boolean isYaml() {
    return format == Format.YAML;
  }

  /**
   * The object as kubectl prints it, but without its resourceVersion. That field is the revision,
   * and isn't stored in the value. An object that is damaged or beyond a limit is shown as it is
   * stored, with a comment that says why.
   *
   * @param showSecrets whether the values of Secrets are shown
   */
  public String toYaml(boolean showSecrets) {
    boolean hidden = !showSecrets && isSecret();
    try {
      JsonObject tree = decode();
      if (hidden) {
        SecretValues.hideCopies(tree);
        var _ = SecretValues.hide(tree);
      }
      return YamlPrinter.print(tree);
    } catch (IOException e) {
      return Undecoded.describe(this, content, hidden, null);
    } catch (LimitException e) {
      return Undecoded.describe(this, content, hidden, e);
    }
  }

  /** Empty if it isn't known. */
  ByteString key() {
    return key;
  }

  /** Whether somebody has deleted the object, and Kubernetes hasn't removed it yet. */
  public boolean isTerminating() {
    return metadata.terminating();
  }

  public boolean hasFinalizers() {
    return metadata.hasFinalizers();
  }

  /** Bytes of the value that is held. */
  long bytes() {
    return content.size();
  }

  /** A copy with only the identity of the object and of its controller. */
  public KubernetesObject withoutValue() {
    return new KubernetesObject(apiVersion, kind, metadata, format, ByteString.EMPTY, key);
  }

  /** The object that controls this one. Its texts are empty if there is none. */
  Metadata.Owner controller() {
    return metadata.controller();
  }

  /** Whether the object has this API group and kind, in any version. The group of Pods is "". */
  boolean is(String group, String ofKind) {
    return kind.equals(ofKind) && group().equals(group);
  }

  /** Whether it isn't a custom resource. */
  boolean isBuiltIn() {
    return group().equals("apiextensions.k8s.io") || MessageTypes.of(apiVersion, kind) != null;
  }

  String group() {
    return apiVersion.substring(0, Math.max(0, apiVersion.indexOf('/')));
  }

  /** As {@link #decode}, or null if that fails. */
  @Nullable JsonObject tree() {
    try {
      return decode();
    } catch (IOException | LimitException e) {
      return null;
    }
  }

  /**
   * A new tree of the object, without managed fields.
   *
   * @throws IOException if the object is encrypted, damaged, or of an unknown kind
   * @throws LimitException if it is beyond a limit
   */
  JsonObject decode() throws IOException {
    JsonObject tree = storedTree();
    Json.object(tree, "metadata").remove("managedFields");
    ServedVersion.convert(tree);
    return tree;
  }

  /** Who has set which fields. Empty if the object doesn't say, or can't be decoded. */
  ManagedFields managers() {
    try {
      return format == Format.PROTOBUF
          ? ManagedFields.ofProtobuf(content)
          : ManagedFields.of(storedTree());
    } catch (IOException | LimitException e) {
      return ManagedFields.NONE;
    }
  }

  private JsonObject storedTree() throws IOException {
    return switch (format) {
      case ENCRYPTED -> throw new IOException("the object is encrypted");
      case PROTOBUF -> treeOfProtobuf();
      case JSON -> treeOfJson();
      case YAML -> YamlReader.read(content, new JsonObject());
    };
  }

  private JsonObject treeOfJson() throws IOException {
    Budget.requireDecodable(content.size());
    return Json.parse(content, new Budget()).getAsJsonObject();
  }

  private JsonObject treeOfProtobuf() throws IOException {
    MessageType type = MessageTypes.of(apiVersion, kind);
    if (type == null) {
      throw new IOException("the kind is unknown");
    }
    Budget.requireDecodable(content.size());
    JsonObject tree = ProtobufReader.read(content, type);
    tree.addProperty("apiVersion", apiVersion);
    tree.addProperty("kind", kind);
    return tree;
  }
}
