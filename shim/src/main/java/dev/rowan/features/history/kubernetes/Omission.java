package dev.rowan.features.history.kubernetes;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import java.util.regex.Pattern;

/**
 * The reason why an object is omitted from the manifests.
 *
 * @param reason a clause that can follow the word "because"
 */
public record Omission(Fate fate, String reason) {
  public static final Omission ON_REQUEST = new Omission(Fate.LEFT_OUT, "you left it out");

  /** Matches the keys of resources that Kubernetes writes continually. */
  private static final Pattern ROUTINE =
      Pattern.compile(".*/(events|leases|masterleases|peerserverleases)/.*");

  static final Omission RECREATED = new Omission(Fate.GENERATED, "Kubernetes recreates it");
  static final Omission RECORD =
      new Omission(Fate.GENERATED, "it is only a status record or a placeholder");
  static final Omission PAST_RUN =
      new Omission(Fate.GENERATED, "it is a finished run of a CronJob");
  static final Omission REPLACED =
      new Omission(
          Fate.LEFT_OUT, "it has been recreated with different content (rowan history shows both)");
  static final Omission REQUEST =
      new Omission(Fate.LEFT_OUT, "it is a request, which would run again");
  static final Omission FINISHED =
      new Omission(Fate.LEFT_OUT, "it had finished, and would run again");
  static final Omission WITHOUT_DISK = new Omission(Fate.LEFT_OUT, "its disk was deleted with it");
  static final Omission UNDECODED = unreadable("Rowan can't decode it");
  static final Omission CBOR = unreadable("it is in CBOR, which Rowan can't decode");

  /**
   * Returns the reason for omitting the keys under a prefix that is excluded from the history. The
   * number of omitted keys is unknown.
   */
  public static Omission excluded(ByteString prefix) {
    return new Omission(
        ROUTINE.matcher(prefix.toStringUtf8()).matches() ? Fate.GENERATED : Fate.LEFT_OUT,
        "the history doesn't keep compacted keys with this prefix (--history-exclude)");
  }

  /**
   * Returns the reason for omitting an object that was deleted before its namespace.
   *
   * @param revision the last revision before the deletion of the namespace started
   */
  public static Omission deletedEarlier(long revision) {
    return new Omission(
        Fate.LEFT_OUT,
        "it was deleted before its namespace (--until " + revision + " restores it)");
  }

  /**
   * Returns the reason for omitting an object that was created while its namespace was being
   * deleted.
   */
  public static Omission createdLater() {
    return new Omission(Fate.LEFT_OUT, "it was created while its namespace was being deleted");
  }

  static Omission controlledBy(String kind) {
    return new Omission(
        Fate.GENERATED,
        switch (kind) {
          case "Job" -> "its Job creates pods whenever it runs";
          case "Deployment" -> "its Deployment recreates the current one; older ones are lost";
          default -> "its " + kind + " creates a new one";
        });
  }

  static Omission unreadable(String reason) {
    return new Omission(Fate.UNREADABLE, reason);
  }
}
