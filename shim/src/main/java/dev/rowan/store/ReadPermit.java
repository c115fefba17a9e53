package dev.rowan.store;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.store.auth.AuthStore;
import org.jspecify.annotations.Nullable;

/**
 * Permission to read, granted before the read and confirmed after it (KV-13). If the auth store has
 * changed in between, the data may be newer than the permission. Safe for any thread.
 */
public final class ReadPermit {
  /** Permission that needs no confirmation, because auth is off or the server itself reads. */
  static final ReadPermit FREE = new ReadPermit(null, 0);

  private final @Nullable AuthStore store;
  private final long authRevision;

  private ReadPermit(@Nullable AuthStore store, long authRevision) {
    this.store = store;
    this.authRevision = authRevision;
  }

  static ReadPermit of(AuthStore store, long authRevision) {
    return new ReadPermit(store, authRevision);
  }

  /**
   * Throws the rejection if the auth store has changed, or may have. Call it before each answer.
   */
  public void confirm() {
    if (store != null && (store.behind() || store.current().revision() != authRevision)) {
      throw EtcdError.AUTH_OLD_REVISION.exception();
    }
  }
}
