package dev.rowan.store.access;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.store.auth.AuthStore;
import org.jspecify.annotations.Nullable;

/**
 * Permission to read, which is granted before the read and confirmed after it (KV-13). Confirmation
 * is needed because the permissions may change during the read. This class is thread-safe.
 */
public final class ReadPermit {
  /**
   * A permit that needs no confirmation, because auth is disabled or the read is made by the server
   * itself.
   */
  static final ReadPermit UNCONDITIONAL = new ReadPermit(null, 0);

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
   * Throws an exception if the auth store has changed or may have changed. Must be called before
   * each response.
   */
  public void confirm() {
    if (store != null && (store.behind() || store.current().revision() != authRevision)) {
      throw EtcdError.AUTH_OLD_REVISION.exception();
    }
  }
}
