package dev.rowan.store.index;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The writer's side of the copy-on-write tree. It looks up a key, and then modifies copies of the
 * nodes on the path to that key. Not thread-safe.
 *
 * <p>Every modification applies to the key that was last passed to {@link #find}, so each
 * modification must be preceded by its own lookup.
 */
final class KeyTree {
  /**
   * The maximum number of inner nodes on a path. Even with half-full nodes, a tree of this depth
   * has room for 32^12 keys.
   */
  private static final int DEPTH_MAX = 12;

  private long batch = 1;
  private Node root = new LeafNode(batch);

  private final InnerNode[] path = new InnerNode[DEPTH_MAX];
  private final int[] slots = new int[DEPTH_MAX];
  private int depth;
  private LeafNode leaf = new LeafNode(batch);
  private int position;

  Node root() {
    return root;
  }

  /** Rebuilds the tree bottom-up from a run, which it empties. Discards its previous contents. */
  void build(SortedRun sorted) {
    List<Node> level = new ArrayList<>();
    while (sorted.size() > 0) {
      level.add(LeafNode.takeFrom(sorted, batch));
    }
    while (level.size() > 1) {
      List<Node> children = level;
      level = new ArrayList<>();
      for (int from = 0; from < children.size(); from += Node.FANOUT) {
        int to = Math.min(children.size(), from + Node.FANOUT);
        level.add(InnerNode.of(batch, children.subList(from, to)));
      }
    }
    root = level.isEmpty() ? new LeafNode(batch) : level.getFirst();
  }

  /**
   * Starts a new batch from the given root. The existing nodes under that root are never modified
   * again.
   */
  void beginBatch(Node frozen) {
    root = frozen;
    batch++;
  }

  /** Starts a batch from the root of another tree, which must not be used again. */
  void beginBatchFrom(KeyTree other) {
    // The new batch number must exceed those of both trees, so that the new batch owns none of the
    // existing nodes.
    batch = Math.max(batch, other.batch);
    beginBatch(other.root);
  }

  /**
   * Looks up a key's entry and remembers its position, or the insertion point if the key is absent.
   */
  @Nullable KeyEntry find(byte[] key) {
    depth = 0;
    Node node = root;
    while (node instanceof InnerNode inner) {
      int slot = inner.slot(key);
      path[depth] = inner;
      slots[depth++] = slot;
      node = inner.children[slot];
    }
    leaf = (LeafNode) node;
    position = leaf.search(key);
    return position < 0 ? null : leaf.entries[position];
  }

  /** Replaces the entry that the latest lookup found with a newer entry. */
  void replace(KeyEntry entry) {
    copyPath();
    replaceBytes(entry);
    leaf.replace(position, entry);
    long revision = entry.modRevision();
    long garbageFrom = entry.garbageFrom();
    for (int i = depth - 1; i >= 0; i--) {
      path[i].recount(slots[i]);
      path[i].widenRevisionBounds(revision, garbageFrom);
    }
  }

  /** Inserts an entry for the key that the last lookup did not find. */
  void insert(KeyEntry entry) {
    copyPath();
    addBytes(entry.liveBytes(), entry.keptBytes(), entry.liveHeapBytes(), entry.heapBytes());
    Node right = recomputeBytesAfterSplit(leaf, insertIntoLeaf(~position, entry));
    long revision = entry.modRevision();
    long garbageFrom = entry.garbageFrom();
    for (int i = depth - 1; i >= 0; i--) {
      InnerNode parent = path[i];
      parent.recount(slots[i]);
      parent.widenRevisionBounds(revision, garbageFrom);
      right =
          right == null
              ? null
              : recomputeBytesAfterSplit(parent, parent.insert(slots[i] + 1, right));
    }
    if (right != null) {
      root = InnerNode.of(batch, List.of(root, right));
    }
  }

  /** Recomputes the byte totals of both halves if a node was split. Returns the right half. */
  private static @Nullable Node recomputeBytesAfterSplit(Node left, @Nullable Node right) {
    if (right != null) {
      left.sumBytes();
      right.sumBytes();
    }
    return right;
  }

  private void replaceBytes(KeyEntry entry) {
    KeyEntry found = leaf.entries[position];
    addBytes(
        entry.liveBytes() - (long) found.liveBytes(),
        entry.keptBytes() - found.keptBytes(),
        entry.liveHeapBytes() - found.liveHeapBytes(),
        entry.heapBytes() - found.heapBytes());
  }

  /** Adds to the byte totals of the current leaf and of all its ancestors. */
  private void addBytes(long live, long kept, long liveHeap, long heap) {
    leaf.addBytes(live, kept, liveHeap, heap);
    for (int i = 0; i < depth; i++) {
      path[i].addBytes(live, kept, liveHeap, heap);
    }
  }

  /**
   * Inserts an entry into the current leaf, and returns the new right sibling if the leaf had to be
   * split. A full leaf is split in half, unless the new key sorts last, as happens with ascending
   * keys; in that case the old leaf stays full.
   */
  private @Nullable LeafNode insertIntoLeaf(int at, KeyEntry entry) {
    if (leaf.size < Node.FANOUT) {
      leaf.insert(at, entry);
      return null;
    }
    LeafNode right = leaf.split(at == Node.FANOUT ? at : Node.FANOUT / 2);
    if (at <= leaf.size && leaf.size < Node.FANOUT) {
      leaf.insert(at, entry);
    } else {
      right.insert(at - leaf.size, entry);
    }
    return right;
  }

  /** Replaces the entry that the latest lookup found with an entry that retains fewer changes. */
  void shorten(KeyEntry entry) {
    copyPath();
    long before = leaf.entries[position].garbageFrom();
    replaceBytes(entry);
    leaf.replace(position, entry);
    recomputeGarbageBounds(before);
  }

  /** Removes the entry that the latest lookup found, and merges nodes that have become small. */
  void remove() {
    copyPath();
    KeyEntry found = leaf.entries[position];
    long before = found.garbageFrom();
    addBytes(-found.liveBytes(), -found.keptBytes(), -found.liveHeapBytes(), -found.heapBytes());
    leaf.remove(position);
    recomputeGarbageBounds(before);
    for (int i = depth - 1; i >= 0; i--) {
      InnerNode parent = path[i];
      int slot = slots[i];
      parent.recount(slot);
      if (parent.children[slot].size == 0) {
        parent.remove(slot);
      } else {
        parent.mergeAround(slot);
      }
    }
    collapseRoot();
  }

  private void collapseRoot() {
    while (root instanceof InnerNode inner && inner.size <= 1) {
      root = inner.size == 1 ? inner.children[0] : new LeafNode(batch);
    }
  }

  /**
   * Recomputes {@code garbageFrom} along the path after an entry was shortened or removed. A node
   * is skipped if its bound comes from a different entry, because it then stays the same.
   */
  private void recomputeGarbageBounds(long before) {
    if (leaf.garbageFrom < before) {
      return;
    }
    leaf.recomputeGarbageFrom();
    for (int i = depth - 1; i >= 0 && path[i].garbageFrom >= before; i--) {
      path[i].recomputeGarbageFrom();
    }
  }

  /** Copies the nodes on the path that this batch doesn't own yet. */
  private void copyPath() {
    for (int i = 0; i < depth; i++) {
      path[i] = path[i].ownedBy(batch);
      attach(i, path[i]);
    }
    leaf = leaf.ownedBy(batch);
    attach(depth, leaf);
  }

  private void attach(int level, Node node) {
    if (level == 0) {
      root = node;
    } else {
      path[level - 1].children[slots[level - 1]] = node;
    }
  }
}
