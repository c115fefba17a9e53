package dev.rowan.features.backup.prefix;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.rowanpb.Moment;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A place from which the keys under a prefix can be read. */
public sealed interface PrefixSource {
  /**
   * A running etcd, kine or Rowan.
   *
   * @param at a point in Rowan's history, or null for the current keys
   */
  record Server(List<LiveSource> servers, @Nullable Moment at) implements PrefixSource {
    public Server {
      servers = List.copyOf(servers);
    }
  }

  /**
   * The archive of a continuous backup.
   *
   * @param at null for the latest state
   */
  record Archive(ArchiveConfig config, @Nullable Moment at) implements PrefixSource {}

  record Snapshot(Path file) implements PrefixSource {}

  record Kine(Endpoint database) implements PrefixSource {}
}
