package dev.rowan.features.history.inspect;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that encrypted objects aren't garbage-collected after an undelete. Rowan cannot read their
 * owner references, and Kubernetes deletes an object if its owner has been recreated with a new
 * UID. Not thread-safe.
 */
final class EncryptedObjects {
  /**
   * The minimum time to wait for Kubernetes' garbage collector, which reacts within a second and
   * deletes 20 objects per second.
   */
  private static final Duration WAIT_MIN = Duration.ofSeconds(5);

  private static final Duration WAIT_PER_OBJECT = Duration.ofMillis(100);

  private static final Pattern CORE_KEY =
      Pattern.compile(".*/(secrets|configmaps)/([a-z0-9.-]+)/([a-z0-9.-]+)");

  /** The revision at which each key was written. */
  private final Map<ByteString, Long> written = new LinkedHashMap<>();

  /** Checks whether a key exists in the store. */
  interface Keys {
    boolean exists(ByteString key) throws CommandException;
  }

  void add(ByteString key, long revision) {
    written.put(key, revision);
  }

  /**
   * Waits for the garbage collector, and returns the number of restored objects that it has
   * deleted.
   */
  int check(Keys store, Consumer<String> notes) throws CommandException {
    if (written.isEmpty()) {
      return 0;
    }
    Duration wait = WAIT_MIN.plus(WAIT_PER_OBJECT.multipliedBy(written.size()));
    notes.accept(
        "waiting %s s to see whether Kubernetes keeps the encrypted objects"
            .formatted(wait.toSeconds()));
    Uninterruptibles.sleepUninterruptibly(wait);
    List<String> remedies = new ArrayList<>();
    for (Map.Entry<ByteString, Long> each : written.entrySet()) {
      if (!store.exists(each.getKey())) {
        remedies.add(remedy(each.getKey().toStringUtf8(), each.getValue()));
      }
    }
    if (!remedies.isEmpty()) {
      notes.accept(
          "Kubernetes has deleted some objects again, because their owners no longer "
              + "exist or have new UIDs. To recreate them without owners, run these commands "
              + "within five minutes:"
              + VisibleText.list(remedies));
    }
    return remedies.size();
  }

  /**
   * Returns a command that recreates a garbage-collected object without its owner references. The
   * command reads the object at a revision where it still existed. It reads through kube-apiserver,
   * which decrypts the object.
   */
  private static String remedy(String key, long revision) {
    Matcher parts = CORE_KEY.matcher(key);
    if (!parts.matches()) {
      return "# %s: list its resource with kubectl get --raw and resourceVersion=%s&resourceVersionMatch=Exact, and create it without ownerReferences"
          .formatted(key, revision);
    }
    return ("kubectl get --raw '/api/v1/namespaces/%s/%s?fieldSelector=metadata.name=%s&resourceVersion=%s&resourceVersionMatch=Exact'"
            + " | kubectl patch --local -f - -o json --type=merge -p '{\"metadata\":{\"ownerReferences\":null,\"resourceVersion\":null}}'"
            + " | kubectl create -f -")
        .formatted(parts.group(2), parts.group(1), parts.group(3), revision);
  }
}
