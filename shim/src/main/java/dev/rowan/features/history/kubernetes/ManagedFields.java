package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.rowan.base.kubernetes.DecodeBudget;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.MessageTypes;
import dev.rowan.base.kubernetes.Metadata;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * An object's managedFields, which record which client set which fields. Fields that kube-apiserver
 * or the scheduler assigns have no manager.
 */
record ManagedFields(List<Entry> entries) {
  static final ManagedFields NONE = new ManagedFields(List.of());

  /** The field manager that {@code kubectl apply --server-side} uses. */
  private static final String KUBECTL = "kubectl";

  /**
   * The protobuf field numbers of an object's metadata (the same for every kind) and of
   * ObjectMeta's managedFields.
   */
  private static final int METADATA = 1;

  private static final int MANAGED_FIELDS = 17;

  /** The number of fields in one managedFields entry. */
  private static final int ENTRY_FIELDS = 7;

  /**
   * The maximum number of entries to read. Kubernetes keeps at most ten separate entries for
   * updates of an object, and merges the rest.
   */
  private static final int ENTRIES_MAX = 10_000;

  /** The entry of one field manager, in its JSON form. */
  record Entry(JsonObject json) {
    String manager() {
      return Metadata.name(json, "manager");
    }

    /** Returns the timestamp in RFC 3339 format, so that string order is chronological order. */
    String time() {
      return Json.text(json, "time");
    }

    /**
     * Returns whether the entry is that of the scale subresource, for which Kubernetes records no
     * time.
     */
    boolean isUntimed() {
      return time().isEmpty() && Json.text(json, "subresource").equals("scale");
    }

    boolean isApply() {
      return Json.text(json, "operation").equals("Apply");
    }

    boolean isStatus() {
      return Json.text(json, "subresource").equals("status");
    }

    boolean isKubectlApply() {
      return isApply() && manager().equals(KUBECTL);
    }

    /** Returns a string that identifies this entry among the entries of its object. */
    String identity() {
      return manager() + " " + isApply() + " " + Json.text(json, "subresource");
    }

    JsonObject fields() {
      return Json.object(json, "fieldsV1");
    }
  }

  static ManagedFields of(JsonObject tree) {
    List<JsonObject> entries = Json.objects(Json.object(tree, "metadata"), "managedFields");
    return new ManagedFields(entries.stream().map(Entry::new).toList());
  }

  /**
   * Reads the managed fields from an object's protobuf message, regardless of its kind. {@link
   * MessageTypes} doesn't describe these fields, because they are never printed.
   */
  static ManagedFields ofProtobuf(ByteString object) throws IOException {
    List<Entry> entries = new ArrayList<>();
    DecodeBudget budget = new DecodeBudget();
    for (ByteString message : all(last(object, METADATA), MANAGED_FIELDS)) {
      budget.fields(ENTRY_FIELDS);
      JsonObject entry = budget.object();
      entry.add("manager", budget.text(last(message, 1).toStringUtf8()));
      entry.add("operation", budget.text(last(message, 2).toStringUtf8()));
      entry.add("apiVersion", budget.text(last(message, 3).toStringUtf8()));
      addTime(last(message, 4), entry);
      entry.add("fieldsType", budget.text(last(message, 6).toStringUtf8()));
      entry.add("fieldsV1", Json.parse(last(last(message, 7), 1), budget));
      ByteString subresource = last(message, 8);
      if (!subresource.isEmpty()) {
        entry.add("subresource", budget.text(subresource.toStringUtf8()));
      }
      entries.add(new Entry(entry));
    }
    return new ManagedFields(entries);
  }

  private static void addTime(ByteString time, JsonObject entry) throws IOException {
    CodedInputStream input = time.newCodedInput();
    if (WireFormat.getTagFieldNumber(input.readTag()) == 1) {
      long seconds = Math.clamp(input.readInt64(), 0, Instant.MAX.getEpochSecond());
      entry.addProperty("time", Instant.ofEpochSecond(seconds).toString());
    }
  }

  private static ByteString last(ByteString message, int number) throws IOException {
    List<ByteString> values = all(message, number);
    return values.isEmpty() ? ByteString.EMPTY : values.getLast();
  }

  private static List<ByteString> all(ByteString message, int number) throws IOException {
    List<ByteString> values = new ArrayList<>();
    CodedInputStream input = message.newCodedInput();
    for (int tag = input.readTag();
        tag != 0 && values.size() < ENTRIES_MAX;
        tag = input.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == number) {
        values.add(input.readBytes());
      } else {
        input.skipField(tag);
      }
    }
    return values;
  }

  /**
   * Returns whether a client may have set the given spec field. Always returns true if the object
   * has no field managers.
   */
  boolean mayBeSetByClient(String specField) {
    return entries.isEmpty()
        || entries.stream()
            .anyMatch(entry -> Json.object(entry.fields(), "f:spec").has("f:" + specField));
  }

  /** Returns whether a controller writes the status separately, through the status subresource. */
  boolean hasStatusWriter() {
    return entries.stream().anyMatch(Entry::isStatus);
  }

  /**
   * Returns the managers other than kubectl, such as helm, that have used server-side apply on the
   * object.
   */
  List<String> appliers() {
    return entries.stream()
        .filter(entry -> entry.isApply() && !entry.isKubectlApply() && !entry.isStatus())
        .map(Entry::manager)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns whether kubectl has restored the object, and has thereby taken over fields from the
   * object's former field managers.
   */
  boolean displaces(ManagedFields former) {
    Set<String> known = identities();
    return entries.stream().anyMatch(Entry::isKubectlApply)
        && former.entries.stream()
            .anyMatch(entry -> !entry.isStatus() && !known.contains(entry.identity()));
  }

  /** Returns a copy of the entries in which the object's former field managers replace kubectl. */
  JsonArray withFormerManagers(ManagedFields former) {
    ManagedFields kept =
        new ManagedFields(entries.stream().filter(entry -> !entry.isKubectlApply()).toList());
    Set<String> known = kept.identities();
    JsonArray all = kept.json();
    former.entries.stream()
        .filter(entry -> !entry.isStatus() && !known.contains(entry.identity()))
        .forEach(entry -> all.add(entry.json()));
    return all;
  }

  private JsonArray json() {
    JsonArray all = new JsonArray();
    entries.forEach(entry -> all.add(entry.json()));
    return all;
  }

  private Set<String> identities() {
    return entries.stream().map(Entry::identity).collect(Collectors.toSet());
  }

  /**
   * Returns the manager that made a change, or an empty string if it can't be determined. A change
   * normally updates the timestamp of its manager's entry, but timestamps have a resolution of only
   * one second. If no timestamp changed, the owner of the changed field is returned.
   *
   * @param path the path of the changed field, as returned by {@link ValueChanges#firstPath}
   */
  String managerOfChange(ManagedFields before, List<String> path, boolean status) {
    Map<String, String> times = new HashMap<>();
    before.entries.forEach(entry -> times.put(entry.identity(), entry.time()));
    List<Entry> renewed =
        where(entries, entry -> !entry.time().equals(times.get(entry.identity())));
    String newestBefore = before.newestTime();
    if (renewed.stream()
        .anyMatch(entry -> !entry.isUntimed() && entry.time().compareTo(newestBefore) < 0)) {
      // A changed entry with an old timestamp was restored, for example by an undelete, so it
      // doesn't identify the manager of this change.
      return "";
    }
    String newest = newestTime();
    List<Entry> likely =
        switch (renewed.size()) {
          case 0 ->
              where(
                  entries,
                  entry ->
                      (entry.time().equals(newest) || entry.isUntimed())
                          && !path.isEmpty()
                          && containsPath(entry.fields(), path));
          case 1 -> renewed;
          default -> where(renewed, entry -> entry.isStatus() == status);
        };
    List<String> managers = likely.stream().map(Entry::manager).distinct().toList();
    return managers.size() == 1 ? managers.getFirst() : "";
  }

  private String newestTime() {
    return entries.stream().map(Entry::time).max(Comparator.naturalOrder()).orElse("");
  }

  private static List<Entry> where(List<Entry> entries, Predicate<Entry> wanted) {
    return entries.stream().filter(wanted).toList();
  }

  /**
   * Returns whether the field set contains the given path. A field is written as "f:NAME", and a
   * list item as "k:" followed by its keys. The items of an atomic list aren't listed.
   */
  private static boolean containsPath(JsonObject fields, List<String> path) {
    if (path.isEmpty()) {
      return true;
    }
    String step = path.getFirst();
    List<String> rest = path.subList(1, path.size());
    if (step.startsWith(".")) {
      return fields.get("f:" + step.substring(1)) instanceof JsonObject field
          && containsPath(field, rest);
    }
    String name = ":\"" + step.substring(1, step.lastIndexOf(']')) + "\"";
    return fields.isEmpty()
        || fields.keySet().stream()
            .anyMatch(key ->
                key.startsWith("k:")
                    && key.contains(name)
                    && containsPath(Json.object(fields, key), rest));
  }

  /** Returns an object's managed fields, which are empty if it has none or can't be decoded. */
  static ManagedFields of(KubernetesObject object) {
    try {
      return object.isProtobuf() ? ofProtobuf(object.content()) : of(object.storedTree());
    } catch (IOException | LimitException e) {
      return NONE;
    }
  }
}
