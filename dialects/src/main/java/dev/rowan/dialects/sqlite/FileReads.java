package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads of this member's file, which another member's copy may replace meanwhile. Any thread. */
public final class FileReads {
  private static final Logger LOG = LoggerFactory.getLogger(FileReads.class);

  private final MemberFile file;

  public FileReads(MemberFile file) {
    this.file = file;
  }

  public interface Read<T> {
    T of(RevisionLog log) throws LogException;
  }

  /** The file was replaced with another member's during a read. */
  private static final class Replaced extends Exception {
    private static final long serialVersionUID = 1L;

    Replaced(Exception cause) {
      super("the file was replaced with another member's during the read", cause);
    }
  }

  private <T> T attempt(long revision, Read<T> read) throws LogException, Replaced {
    file.write(revision);
    RevisionLog log = file.log();
    try {
      return read.of(log);
    } catch (LogException | IllegalStateException e) {
      if (file.settledLog().equals(log)) {
        throw e;
      }
      throw new Replaced(e);
    }
  }

  /** Reads, and reads again if the file was replaced. */
  public <T> T read(Read<T> read) throws LogException {
    return read(Long.MAX_VALUE, read);
  }

  /** Like {@link #read(Read)}, for a read that needs only the batches up to a revision. */
  public <T> T read(long revision, Read<T> read) throws LogException {
    while (true) {
      try {
        return attempt(revision, read);
      } catch (Replaced e) {
        LOG.debug("reading again", e);
      }
    }
  }

  /** Reads without a retry, because a visitor may have seen a part of the replaced file. */
  public <T> T readOnce(Read<T> read) throws LogException {
    try {
      return attempt(Long.MAX_VALUE, read);
    } catch (Replaced e) {
      throw new LogException.Unavailable(String.valueOf(e.getMessage()), e);
    }
  }
}
