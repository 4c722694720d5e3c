package dev.cairn.bbolt;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first of the two passes that send a file. From the lengths of all pairs it computes the length of the file and
 * the number of its root page. The first pages of the file contain the latter, so both are needed before anything is
 * written. Confined to one thread.
 *
 * <p>The caller passes the lengths of names and pairs in the order in which {@link BoltWriter} will receive them, then
 * calls {@link #finish}. The plan does not see the keys, so the writer checks their order. The writer must receive
 * exactly the same number of pairs, with the same lengths.
 */
public final class BoltPlan {
    private final int pageSize;
    private final Tree root;
    private @Nullable Tree openTree;
    private int openNameBytes;
    private long nextPage = BoltFormat.FIRST_PAGE;
    private long rootPage;
    private boolean finished;

    public BoltPlan(int pageSize) {
        if (!BoltFormat.isPageSize(pageSize)) {
            throw new IllegalArgumentException("page size " + pageSize + " is not a power of two from "
                    + BoltFormat.PAGE_BYTES_MIN + " to " + BoltFormat.PAGE_BYTES_MAX);
        }
        this.pageSize = pageSize;
        this.root = new Tree();
    }

    /** The pages of one tree that are being filled, starting with the leaf. */
    private final class Tree {
        private final List<Level> levels = new ArrayList<>();

        private final class Level {
            final PageFill fill;
            int firstKeyBytes;
            int lastKeyBytes;

            Level(PageFill fill) {
                this.fill = fill;
            }
        }

        Tree() {
            levels.add(new Level(PageFill.leaf(pageSize)));
        }

        PageFill leaf() {
            return levels.getFirst().fill;
        }

        void add(int keyBytes, long valueBytes) {
            add(0, keyBytes, valueBytes);
        }

        private void add(int at, int keyBytes, long valueBytes) {
            if (at == levels.size()) {
                levels.add(new Level(PageFill.branch(pageSize)));
            }
            Level level = levels.get(at);
            if (!level.fill.takes(keyBytes + valueBytes)) {
                flushFull(at);
            }
            if (level.fill.count() == 0) {
                level.firstKeyBytes = keyBytes;
            }
            level.lastKeyBytes = keyBytes;
            level.fill.add(keyBytes + valueBytes);
        }

        private void flushFull(int at) {
            if (at == 0) {
                flush(at);
                return;
            }
            Level level = levels.get(at);
            int kept = level.lastKeyBytes;
            level.fill.remove(kept);
            flush(at);
            level.firstKeyBytes = kept;
            level.fill.add(kept);
        }

        private void flush(int at) {
            Level level = levels.get(at);
            nextPage += level.fill.pages();
            level.fill.clear();
            add(at + 1, level.firstKeyBytes, 0);
        }

        boolean isInline() {
            return levels.size() == 1 && leaf().isInline();
        }

        /** Places the pages that are still being filled. Returns the number of the root page. */
        long finish() {
            for (int at = 0; at < levels.size() - 1; at++) {
                flush(at);
            }
            long page = nextPage;
            nextPage += levels.getLast().fill.pages();
            return page;
        }
    }

    /** Starts a bucket; its pairs follow. */
    public void bucket(int nameBytes) {
        checkOpen();
        closeBucket();
        openNameBytes = nameBytes;
        openTree = new Tree();
    }

    /** Adds a pair to the current bucket. */
    public void pair(int keyBytes, int valueBytes) {
        checkOpen();
        Tree tree = openTree;
        if (tree == null) {
            throw new IllegalStateException("key-value pair before the first bucket");
        }
        tree.add(keyBytes, valueBytes);
    }

    private void closeBucket() {
        Tree tree = openTree;
        openTree = null;
        if (tree == null) {
            return;
        }
        if (tree.isInline()) {
            root.add(openNameBytes, BoltFormat.BUCKET_BYTES + tree.leaf().bytes());
        } else {
            tree.finish();
            root.add(openNameBytes, BoltFormat.BUCKET_BYTES);
        }
    }

    /** Ends the plan. No more pairs may follow. */
    public void finish() {
        checkOpen();
        closeBucket();
        rootPage = root.finish();
        finished = true;
    }

    private void checkOpen() {
        if (finished) {
            throw new IllegalStateException("plan already finished");
        }
    }

    private void checkFinished() {
        if (!finished) {
            throw new IllegalStateException("plan not finished");
        }
    }

    /** The length of the file in bytes. */
    public long bytes() {
        checkFinished();
        return nextPage * pageSize;
    }

    int pageSize() {
        return pageSize;
    }

    long rootPage() {
        checkFinished();
        return rootPage;
    }

    long pages() {
        checkFinished();
        return nextPage;
    }
}
