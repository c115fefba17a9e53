package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/** The identity of an object and of its controller. Missing fields are empty. */
public record Metadata(
    String namespace,
    String name,
    String uid,
    Owner controller,
    boolean terminating,
    boolean hasFinalizers) {
  static final Metadata NONE = of(new JsonObject());

  /** The maximum length of a name, in characters. Names in Kubernetes have at most 253. */
  private static final int NAME_CHARS_MAX = 512;

  /** An owner reference. An object's controller is the owner that manages it. */
  public record Owner(String group, String kind, String name, String uid) {
    public static Owner of(JsonObject reference) {
      String version = Metadata.name(reference, "apiVersion");
      return new Owner(
          version.substring(0, Math.max(0, version.indexOf('/'))),
          Metadata.name(reference, "kind"),
          Metadata.name(reference, "name"),
          Metadata.name(reference, "uid"));
    }
  }

  public static Metadata of(JsonObject metadata) {
    JsonObject controller = new JsonObject();
    for (JsonObject owner : Json.objects(metadata, "ownerReferences")) {
      if (Json.text(owner, "controller").equals("true")) {
        controller = owner;
      }
    }
    return new Metadata(
        name(metadata, "namespace"),
        name(metadata, "name"),
        name(metadata, "uid"),
        Owner.of(controller),
        !Json.text(metadata, "deletionTimestamp").isEmpty(),
        metadata.get("finalizers") instanceof JsonArray finalizers && !finalizers.isEmpty());
  }

  /**
   * Reads a name, and truncates it so that it is short enough to keep in memory and to print in
   * comments.
   */
  public static String name(JsonObject from, String field) {
    return truncate(Json.text(from, field));
  }

  public static String truncate(String name) {
    return name.length() <= NAME_CHARS_MAX ? name : name.substring(0, NAME_CHARS_MAX) + "…";
  }

  /** Reads the metadata from an object's protobuf message. The metadata is field 1 in all kinds. */
  static Metadata ofProtobuf(ByteString object) {
    try {
      CodedInputStream input = object.newCodedInput();
      for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) == 1) {
          return of(ProtobufReader.read(input.readBytes(), MessageTypes.objectMeta()));
        }
        input.skipField(tag);
      }
      return NONE;
    } catch (IOException | LimitException e) {
      return NONE;
    }
  }
}
