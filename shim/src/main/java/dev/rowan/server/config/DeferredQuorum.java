package dev.rowan.server.config;

import dev.rowan.base.etcd.StartException;
import dev.rowan.quorum.QuorumConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The flags of a quorum's member, next to a directory that etcdutl may have restored. If the start
 * imports that directory, its list of members overrides the flags. Only a survey of the data can
 * tell, so these flags are read when the server starts.
 */
public final class DeferredQuorum {
  private static final Logger LOG = LoggerFactory.getLogger(DeferredQuorum.class);

  private final Flags flags;
  private final Reading reading;

  interface Reading {
    @Nullable QuorumConfig read(int restoredMembers) throws UsageException;
  }

  DeferredQuorum(Flags flags, Reading reading) {
    this.flags = flags;
    this.reading = reading;
  }

  /**
   * Reads the flags, and logs the notes about them.
   *
   * @param restoredMembers in the directory that the start imports; 0 if it imports none
   * @return null if the server is not a member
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
