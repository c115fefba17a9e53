package dev.rowan.store.apply;

import dev.rowan.store.index.KeyIndexView;
import java.util.List;

/** Receives every change of the store, in revision order, on the sequencer's thread. */
@FunctionalInterface
public interface CommitListener {
  /**
   * The store is published at a new view.
   *
   * @param changes whole revisions in id order; empty if only the compact revision moved
   */
  void committed(KeyIndexView view, List<Change> changes);

  /** The store is published at a new view, but the changes that led there are pruned. */
  default void reloaded(KeyIndexView view) {
    committed(view, List.of());
  }
}
