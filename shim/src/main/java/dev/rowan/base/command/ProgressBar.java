package dev.rowan.base.command;

import java.io.PrintStream;

/**
 * Draws the progress of a copy or import. Prints nothing unless the output is a terminal. Not
 * thread-safe.
 *
 * <pre>
 * [##########..........................................................]  16%
 * </pre>
 */
public final class ProgressBar implements Progress {
  private static final int WIDTH = 60;
  private static final int PERCENT = 100;

  private final PrintStream out;
  private final boolean terminal;
  private long shown = -1;

  public ProgressBar(PrintStream out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  @Override
  public void at(long done, long all) {
    if (!terminal) {
      return;
    }
    long percent = all <= 0 ? 0 : Math.min(PERCENT, done * PERCENT / all);
    if (percent != shown) {
      shown = percent;
      int full = (int) (percent * WIDTH / PERCENT);
      out.printf("\r[%s%s] %3s%%", "#".repeat(full), ".".repeat(WIDTH - full), percent);
      out.flush();
    }
  }

  /** Terminates the line if a progress bar has been drawn on it. */
  public void end() {
    if (shown >= 0) {
      out.println();
      shown = -1;
    }
  }
}
