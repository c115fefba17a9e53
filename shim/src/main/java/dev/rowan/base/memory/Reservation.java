package dev.rowan.base.memory;

/**
 * The part of an account that one request holds until it is closed. Used by one thread at a time.
 */
public final class Reservation implements AutoCloseable {

  private final MemoryPool pool;
  private final Account account;
  private long bytes;

  Reservation(MemoryPool pool, Account account) {
    this.pool = pool;
    this.account = account;
  }

  public long bytes() {
    return bytes;
  }

  /** Changes the size if the account has enough free memory, and returns whether it did. */
  public boolean tryResize(long total) {
    boolean fits = pool.tryAdd(account, total - bytes);
    if (fits) {
      bytes = total;
    }
    return fits;
  }

  /** Changes the size, even if that overdraws the account. */
  public void resize(long total) {
    long more = total - bytes;
    bytes = total;
    pool.add(account, more);
  }

  /** Returns the memory. The reservation can then be used again. */
  @Override
  public void close() {
    resize(0);
  }
}
