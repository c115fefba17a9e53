package dev.rowan.base.kubernetes;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import java.util.regex.Pattern;

/**
 * Why the manifests lack an object.
 *
 * @param reason follows "because"
 */
public record Omission(Fate fate, String reason) {
  public static final Omission ON_REQUEST = new Omission(Fate.LEFT_OUT, "you left it out");

  /** Resources that Kubernetes writes all the time. */
  private static final Pattern ROUTINE =
      Pattern.compile(".*/(events|leases|masterleases|peerserverleases)/.*");

  static final Omission RECREATED = new Omission(Fate.GENERATED, "Kubernetes creates it again");
  static final Omission RECORD =
      new Omission(Fate.GENERATED, "it only reports on the cluster or holds a place");
  static final Omission PAST_RUN =
      new Omission(Fate.GENERATED, "it is a finished run of a CronJob");
  static final Omission REPLACED =
      new Omission(Fate.LEFT_OUT, "it exists again with other content (rowan history shows both)");
  static final Omission REQUEST =
      new Omission(Fate.LEFT_OUT, "it is a request, which would run again");
  static final Omission FINISHED =
      new Omission(Fate.LEFT_OUT, "it had finished, and would run again");
  static final Omission WITHOUT_DISK = new Omission(Fate.LEFT_OUT, "its disk was deleted with it");
  static final Omission UNDECODED = unreadable("Rowan can't decode it");
  static final Omission CBOR = unreadable("it is in CBOR, which Rowan can't decode");

  /** The history lacks the keys with a prefix. Nobody knows how many there were. */
  public static Omission excluded(ByteString prefix) {
    return new Omission(
        ROUTINE.matcher(prefix.toStringUtf8()).matches() ? Fate.GENERATED : Fate.LEFT_OUT,
        "the history doesn't keep compacted keys with this prefix (--history-exclude)");
  }

  /** The object was gone at this revision, the last one before its namespace's deletion began. */
  public static Omission deletedEarlier(long revision) {
    return new Omission(
        Fate.LEFT_OUT,
        "it was deleted before its namespace (--until " + revision + " brings it back)");
  }

  /** The object didn't exist when its namespace's deletion began. */
  public static Omission createdLater() {
    return new Omission(Fate.LEFT_OUT, "it was created while its namespace was being deleted");
  }

  static Omission controlledBy(String kind) {
    return new Omission(
        Fate.GENERATED,
        switch (kind) {
          case "Job" -> "its Job creates pods whenever it runs";
          case "Deployment" -> "its Deployment creates the current one again; older ones are lost";
          default -> "its " + kind + " creates a new one";
        });
  }

  static Omission unreadable(String reason) {
    return new Omission(Fate.UNREADABLE, reason);
  }
}
