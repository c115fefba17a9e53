package dev.rowan.server.config;

import dev.rowan.features.mirror.source.MirrorConfig;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the flags that specify a mirror's source. */
public final class MirrorOptions {
  private static final List<Flag> TLS_FLAGS =
      List.of(Flag.FOLLOW_CACERT, Flag.FOLLOW_CERT, Flag.FOLLOW_KEY);

  private MirrorOptions() {}

  /** Returns the source's configuration, or null without {@code --follow}. */
  static @Nullable MirrorConfig read(Flags flags, ServerConfig.Addresses addresses)
      throws UsageException {
    if (!flags.has(Flag.FOLLOW)) {
      for (Flag flag : TLS_FLAGS) {
        if (flags.has(flag)) {
          flags.note("this flag has no effect without --follow", flags.get(flag));
        }
      }
      return null;
    }
    if (flags.get(Flag.RESTORE_IF_EMPTY).bool()) {
      throw flags.contradiction(
          Flag.FOLLOW,
          Flag.RESTORE_IF_EMPTY,
          " cannot be used together: both populate an empty store. Remove --follow after "
              + "the switch");
    }
    if (flags.has(Flag.FOLLOW_CERT) != flags.has(Flag.FOLLOW_KEY)) {
      throw flags.contradiction(Flag.FOLLOW_CERT, Flag.FOLLOW_KEY, " must be used together");
    }
    List<URI> urls = urls(flags.get(Flag.FOLLOW));
    for (Flag flag : TLS_FLAGS) {
      if (flags.has(flag) && urls.stream().anyMatch(url -> url.getScheme().equals("http"))) {
        throw flags.get(flag).error(" needs https:// URLs in " + flags.get(Flag.FOLLOW).label());
      }
    }
    URI anonymous = TlsOptions.anonymousUrl(flags, addresses);
    if (flags.has(Flag.FOLLOW_CERT) && anonymous != null) {
      throw flags
          .get(Flag.FOLLOW_CERT)
          .error(
              " would give anyone who reaches "
                  + anonymous
                  + " this certificate's access to the source. Use only https:// client URLs, with"
                  + " --cert-file, --key-file and --trusted-ca-file, or a Unix socket");
    }
    return new MirrorConfig(
        urls,
        path(flags, Flag.FOLLOW_CACERT),
        path(flags, Flag.FOLLOW_CERT),
        path(flags, Flag.FOLLOW_KEY));
  }

  /** Reads the client URLs of a source's members. */
  public static List<URI> urls(FlagValue value) throws UsageException {
    List<String> urls = value.names();
    if (urls.isEmpty() || !urls.stream().allMatch(MirrorConfig::isUrl)) {
      throw value.malformed();
    }
    return urls.stream().map(URI::create).distinct().toList();
  }

  private static @Nullable Path path(Flags flags, Flag flag) throws UsageException {
    return flags.has(flag) ? flags.get(flag).path() : null;
  }
}
