package dev.rowan.store.apply;

import dev.rowan.store.index.KeyIndexView;
import java.util.List;

/** Receives every change of the store, in revision order, on the sequencer's thread. */
@FunctionalInterface
public interface CommitListener {
  /**
   * Called when a new view of the store has been published.
   *
   * @param changes the changes of complete revisions, in id order; empty if only the compact
   *     revision changed
   */
  void committed(KeyIndexView view, List<Change> changes);

  /**
   * Called when the store has been reloaded and a new view has been published. The individual
   * changes are unavailable, because they have been pruned.
   */
  default void reloaded(KeyIndexView view) {
    committed(view, List.of());
  }
}
