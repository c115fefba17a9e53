package dev.rowan.server.config;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.QuorumConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Quorum flags that aren't read until the server starts. If Rowan imports a data directory that
 * etcdutl restored, the directory's member list overrides these flags. Whether there will be such
 * an import is only known at startup.
 */
public final class DeferredQuorum {
  private static final Logger LOG = LoggerFactory.getLogger(DeferredQuorum.class);

  private final Flags flags;
  private final ConfigReader reading;

  interface ConfigReader {
    @Nullable QuorumConfig read(int restoredMembers) throws UsageException;
  }

  DeferredQuorum(Flags flags, ConfigReader reading) {
    this.flags = flags;
    this.reading = reading;
  }

  /**
   * Reads the deferred quorum flags, and logs any resulting warnings.
   *
   * @param restoredMembers the number of members listed in the data directory that is imported at
   *     startup, or 0 if there is no import
   * @return the quorum configuration, or null if the server is not a member of a quorum
   */
  public @Nullable QuorumConfig read(int restoredMembers) throws StartException {
    List<Flags.Note> logged = flags.notes();
    try {
      QuorumConfig quorum = reading.read(restoredMembers);
      for (Flags.Note note : flags.notes()) {
        if (!logged.contains(note)) {
          LOG.atWarn().addKeyValue(note.key(), note.value()).log(note.message());
        }
      }
      return quorum;
    } catch (UsageException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }
}
