package dev.rowan.features.backup.snapshot.bolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One level of a bucket's tree, which is written from left to right. It buffers the elements that
 * don't fill a page yet, and reports each written page to the level above.
 *
 * <p>No branch may have a single child, because bbolt merges small pages with a sibling and expects
 * that sibling to exist. A branch is therefore written only when two more elements are pending, and
 * the last two branches of a level share the remaining elements.
 */
final class Level {
  private final PageWriter pages;
  private final int flags;
  private final int elementsMin;
  private final List<Element> pending = new ArrayList<>();

  /** The number of leading elements of {@link #pending} that fit into one page. */
  private int fitting;

  private long fittingBytes = Page.HEADER_BYTES;
  private @Nullable Level above;
  private long written;
  private long newestPage;

  private Level(PageWriter pages, int flags, int elementsMin) {
    this.pages = pages;
    this.flags = flags;
    this.elementsMin = elementsMin;
  }

  static Level ofLeaves(PageWriter pages) {
    return new Level(pages, Page.LEAF, 1);
  }

  /** Adds an element. Keys must be added in ascending order. */
  void add(Element element) throws IOException {
    pending.add(element);
    if (fitting == pending.size() - 1) {
      fit(element);
    }
    if (pending.size() - fitting >= elementsMin) {
      write(fitting);
    }
  }

  /**
   * Assigns an element to the current page if it fits. An element that doesn't fit is still
   * assigned if the page has fewer than the minimum number of elements. The page then gets overflow
   * pages.
   */
  private void fit(Element element) {
    if (fittingBytes + element.bytes() <= Page.BYTES || fitting < elementsMin) {
      fitting++;
      fittingBytes += element.bytes();
    }
  }

  private void write(int count) throws IOException {
    List<Element> page = pending.subList(0, count);
    ByteString first = page.isEmpty() ? ByteString.EMPTY : page.getFirst().key();
    newestPage = pages.append(flags, page);
    written++;
    page.clear();
    fitting = 0;
    fittingBytes = Page.HEADER_BYTES;
    for (int i = 0; i < pending.size() && fitting == i; i++) {
      fit(pending.get(i));
    }
    if (above == null) {
      above = new Level(pages, Page.BRANCH, 2);
    }
    above.add(Element.branch(first, newestPage));
  }

  /** Writes the remaining elements, and returns the root page. */
  long finish() throws IOException {
    int rest = pending.size() - fitting;
    if (rest > 0 && fitting > elementsMin) {
      write(fitting - 1);
      write(pending.size());
    } else if (!pending.isEmpty() || written == 0) {
      write(pending.size());
    }
    return written == 1 || above == null ? newestPage : above.finish();
  }
}
