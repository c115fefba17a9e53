package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads from a quorum member's file, which may be replaced with a copy from another member during a
 * read. Thread-safe.
 */
public final class FileReads {
  private static final Logger LOG = LoggerFactory.getLogger(FileReads.class);

  private final MemberFile file;

  public FileReads(MemberFile file) {
    this.file = file;
  }

  public interface Read<T> {
    T of(RevisionLog log) throws LogException;
  }

  /** Thrown if the file was replaced with another member's copy during a read. */
  private static final class Replaced extends Exception {
    private static final long serialVersionUID = 1L;

    Replaced(Exception cause) {
      super("the file was replaced with another member's copy during the read", cause);
    }
  }

  private <T> T attempt(long revision, Read<T> read) throws LogException, Replaced {
    file.write(revision);
    RevisionLog log = file.log();
    try {
      return read.of(log);
    } catch (LogException | IllegalStateException e) {
      if (file.logAfterReplace().equals(log)) {
        throw e;
      }
      throw new Replaced(e);
    }
  }

  /** Runs the read, and retries it if the file was replaced in the meantime. */
  public <T> T read(Read<T> read) throws LogException {
    return read(Long.MAX_VALUE, read);
  }

  /** Like {@link #read(Read)}, for a read that needs only the batches up to a revision. */
  public <T> T read(long revision, Read<T> read) throws LogException {
    while (true) {
      try {
        return attempt(revision, read);
      } catch (Replaced e) {
        LOG.debug("retrying the read", e);
      }
    }
  }

  /**
   * Runs the read without retrying, because a visitor may already have seen part of the replaced
   * file.
   */
  public <T> T readOnce(Read<T> read) throws LogException {
    try {
      return attempt(Long.MAX_VALUE, read);
    } catch (Replaced e) {
      throw new LogException.Unavailable(String.valueOf(e.getMessage()), e);
    }
  }
}
