package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/** The identity of an object and of its controller. Missing fields are empty. */
record Metadata(String namespace, String name, String uid, Controller controller) {
  static final Metadata NONE = new Metadata("", "", "", new Controller("", "", ""));

  /** Characters. Kubernetes' names have up to 253. */
  private static final int NAME_CHARS_MAX = 512;

  /** The owner that creates an object, and recreates it after a deletion. */
  record Controller(String kind, String name, String uid) {}

  static Metadata of(JsonObject metadata) {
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
        new Controller(
            name(controller, "kind"), name(controller, "name"), name(controller, "uid")));
  }

  /** Reads a name, and truncates it so that it may stay in memory and in comments. */
  static String name(JsonObject from, String field) {
    return cut(Json.text(from, field));
  }

  static String cut(String name) {
    return name.length() <= NAME_CHARS_MAX ? name : name.substring(0, NAME_CHARS_MAX) + "…";
  }

  /** The metadata of any kind's message: field 1. */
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
