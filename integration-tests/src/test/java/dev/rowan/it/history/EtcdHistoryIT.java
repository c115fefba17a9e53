package dev.rowan.it.history;

import dev.rowan.it.Etcd;
import dev.rowan.it.Server;

/** Checks the suite itself: two etcds must give equal answers. */
final class EtcdHistoryIT extends HistoryContract {
  @Override
  protected Server startSubject() {
    return Etcd.start();
  }

  @Override
  protected int usualHistories() {
    return 5;
  }
}
