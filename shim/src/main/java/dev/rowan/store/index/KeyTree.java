package dev.rowan.store.index;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The writer's side of the tree. It finds a key, and changes copies of the nodes on the way to it.
 * Used by one thread.
 *
 * <p>Every change applies to the key of the last {@link #find}, and needs a find of its own.
 */
final class KeyTree {
  /** The most inner nodes on a path. Half full, they hold 32^12 keys. */
  private static final int DEPTH_MAX = 12;

  private long batch = 1;
  private Node root = new Leaf(batch);

  private final Inner[] path = new Inner[DEPTH_MAX];
  private final int[] slots = new int[DEPTH_MAX];
  private int depth;
  private Leaf leaf = new Leaf(batch);
  private int position;

  Node root() {
    return root;
  }

  /** Replaces the tree by one that is built bottom-up from entries in key order. */
  void build(KeyEntry[] sorted) {
    List<Node> level = new ArrayList<>();
    for (int from = 0; from < sorted.length; from += Node.FANOUT) {
      level.add(Leaf.of(batch, sorted, from, Math.min(sorted.length, from + Node.FANOUT)));
    }
    while (level.size() > 1) {
      List<Node> children = level;
      level = new ArrayList<>();
      for (int from = 0; from < children.size(); from += Node.FANOUT) {
        int to = Math.min(children.size(), from + Node.FANOUT);
        level.add(Inner.of(batch, children.subList(from, to)));
      }
    }
    root = level.isEmpty() ? new Leaf(batch) : level.getFirst();
  }

  /** Starts a batch from a root. Its nodes are never changed again. */
  void beginBatch(Node frozen) {
    root = frozen;
    batch++;
  }

  /** Starts a batch from the root of another tree, which must not be used again. */
  void beginBatchFrom(KeyTree other) {
    // A number above both trees' batches, so that this batch owns none of the nodes.
    batch = Math.max(batch, other.batch);
    beginBatch(other.root);
  }

  /** Finds a key's entry, and remembers its place, or where to insert it. */
  @Nullable KeyEntry find(byte[] key) {
    depth = 0;
    Node node = root;
    while (node instanceof Inner inner) {
      int slot = inner.slot(key);
      path[depth] = inner;
      slots[depth++] = slot;
      node = inner.children[slot];
    }
    leaf = (Leaf) node;
    position = leaf.search(key);
    return position < 0 ? null : leaf.entries[position];
  }

  /** Replaces the found entry by a newer one. */
  void replace(KeyEntry entry) {
    copyPath();
    replaceBytes(entry);
    leaf.replace(position, entry);
    long revision = entry.modRevision();
    long garbageFrom = entry.garbageFrom();
    for (int i = depth - 1; i >= 0; i--) {
      path[i].recount(slots[i]);
      path[i].widen(revision, garbageFrom);
    }
  }

  /** Inserts the entry of the key that was not found. */
  void insert(KeyEntry entry) {
    copyPath();
    addBytes(entry.liveBytes(), entry.keptBytes());
    Node right = divideBytes(leaf, insertIntoLeaf(~position, entry));
    long revision = entry.modRevision();
    long garbageFrom = entry.garbageFrom();
    for (int i = depth - 1; i >= 0; i--) {
      Inner parent = path[i];
      parent.recount(slots[i]);
      parent.widen(revision, garbageFrom);
      right = right == null ? null : divideBytes(parent, parent.insert(slots[i] + 1, right));
    }
    if (right != null) {
      root = Inner.of(batch, List.of(root, right));
    }
  }

  /** Sums the bytes of both halves if a node was split. Returns the right one. */
  private static @Nullable Node divideBytes(Node left, @Nullable Node right) {
    if (right != null) {
      left.sumBytes();
      right.sumBytes();
    }
    return right;
  }

  private void replaceBytes(KeyEntry entry) {
    KeyEntry found = leaf.entries[position];
    addBytes(entry.liveBytes() - (long) found.liveBytes(), entry.keptBytes() - found.keptBytes());
  }

  /** Adds bytes to the leaf and to each node on the way to it. */
  private void addBytes(long live, long kept) {
    leaf.addBytes(live, kept);
    for (int i = 0; i < depth; i++) {
      path[i].addBytes(live, kept);
    }
  }

  /**
   * Splits a full leaf in half, or leaves it full if the key comes last, as with ascending keys.
   */
  private @Nullable Leaf insertIntoLeaf(int at, KeyEntry entry) {
    if (leaf.size < Node.FANOUT) {
      leaf.insert(at, entry);
      return null;
    }
    Leaf right = leaf.split(at == Node.FANOUT ? at : Node.FANOUT / 2);
    if (at <= leaf.size && leaf.size < Node.FANOUT) {
      leaf.insert(at, entry);
    } else {
      right.insert(at - leaf.size, entry);
    }
    return right;
  }

  /** Replaces the found entry by one with less history. */
  void shorten(KeyEntry entry) {
    copyPath();
    long before = leaf.entries[position].garbageFrom();
    replaceBytes(entry);
    leaf.replace(position, entry);
    boundGarbage(before);
  }

  /** Removes the found entry, and merges nodes that became small. */
  void remove() {
    copyPath();
    KeyEntry found = leaf.entries[position];
    long before = found.garbageFrom();
    addBytes(-found.liveBytes(), -found.keptBytes());
    leaf.remove(position);
    boundGarbage(before);
    for (int i = depth - 1; i >= 0; i--) {
      Inner parent = path[i];
      int slot = slots[i];
      parent.recount(slot);
      if (parent.children[slot].size == 0) {
        parent.remove(slot);
      } else {
        parent.mergeAround(slot);
      }
    }
    lowerRoot();
  }

  private void lowerRoot() {
    while (root instanceof Inner inner && inner.size <= 1) {
      root = inner.size == 1 ? inner.children[0] : new Leaf(batch);
    }
  }

  /** Raises the lower bounds of garbage on the path, where the found entry had determined them. */
  private void boundGarbage(long before) {
    if (leaf.garbageFrom < before) {
      return;
    }
    leaf.boundGarbage();
    for (int i = depth - 1; i >= 0 && path[i].garbageFrom >= before; i--) {
      path[i].boundGarbage();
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
