package dev.cairn.bbolt;

/**
 * Tracks the size of a page while it is being filled. Both the plan and the writer use this class to assign elements to
 * pages, so that they cannot differ. Confined to its owner.
 *
 * <p>Elements are added to a page as long as it does not exceed the page size. Pages are filled completely, because the
 * file is usually only read or appended to. A leaf accepts two elements of any length, as in bbolt, and then has
 * overflow pages. With only one, each long value would be padded to whole pages.
 *
 * <p>A branch must have at least two children, because bbolt requires that when it merges pages. It accepts three
 * children of any length. When it is full, its last child is moved to the next page, so that no page is left with a
 * single child.
 */
final class PageFill {
    private static final int COUNT_MAX = 0xFFFF - 1;

    private final int pageSize;
    private final int countMin;
    private int count;
    private long bytes = BoltFormat.PAGE_HEADER_BYTES;

    private PageFill(int pageSize, int countMin) {
        this.countMin = countMin;
        this.pageSize = pageSize;
    }

    static PageFill leaf(int pageSize) {
        return new PageFill(pageSize, 2);
    }

    static PageFill branch(int pageSize) {
        return new PageFill(pageSize, 3);
    }

    boolean takes(long contentBytes) {
        return count < countMin || (count < COUNT_MAX && bytes + BoltFormat.ELEMENT_BYTES + contentBytes <= pageSize);
    }

    void add(long contentBytes) {
        count++;
        bytes += BoltFormat.ELEMENT_BYTES + contentBytes;
    }

    /** Removes the element that was added last. */
    void remove(long contentBytes) {
        count--;
        bytes -= BoltFormat.ELEMENT_BYTES + contentBytes;
    }

    void clear() {
        count = 0;
        bytes = BoltFormat.PAGE_HEADER_BYTES;
    }

    int count() {
        return count;
    }

    /** The size of the page in bytes, including the header but not the padding. */
    long bytes() {
        return bytes;
    }

    /** The number of file pages that it takes. */
    long pages() {
        return (bytes + pageSize - 1) / pageSize;
    }

    /** Whether a bucket that consists of this page only is stored inline in its parent. */
    boolean isInline() {
        return bytes <= BoltFormat.inlineBytesMax(pageSize);
    }
}
