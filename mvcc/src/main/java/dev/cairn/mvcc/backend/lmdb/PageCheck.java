package dev.cairn.mvcc.backend.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/**
 * Checks the trees in the data file of an environment. Beside a writer, the caller must hold a read transaction, which
 * keeps the pages from being reused. LMDB trusts its pages, and damaged ones end the process with a signal.
 * This class reads them without LMDB and without a memory map, so it survives any content.
 * Values are left to their checksums. For a single use by one thread; holds one page for each level of a tree, and one
 * bit for each page of the file.
 *
 * <pre>
 * page   number 8 | unused 2 | flags 2 | lower 2 | upper 2 | offsets of nodes, 2 each, up to lower | ... | nodes
 *        the first page of a long value has the number of its pages, 4, in place of lower and upper
 * node   length of the value, or low bits of the child 4 | flags, or high bits of the child 2 | length of the key 2 |
 *        key | value, or its first page 8
 * meta   in pages 0 and 1, after the header:
 *        magic 4 | version 4 | address 8 | size of the map 8 | free list: tree | tables: tree | last page 8 | commit 8
 * tree   page size, in the free list 4 | flags 2 | depth 2 | numbers of pages 24 | records 8 | root 8
 * </pre>
 *
 * <p>Integers have the byte order of the machine. A value of the free list is a count and as many page numbers.
 */
public final class PageCheck {
    static final int HEADER_BYTES = 16;
    private static final int FLAGS = 10;
    private static final int LOWER = 12;
    private static final int UPPER = 14;
    private static final int BRANCH = 1;
    private static final int LEAF = 2;
    private static final int OVERFLOW = 4;
    private static final int PAGE_BYTES_MIN = 4096;
    private static final int PAGE_BYTES_MAX = 32768;

    static final int NODE_BYTES = 8;
    private static final int NODE_FLAGS = 4;
    private static final int NODE_KEY_LENGTH = 6;
    private static final int LONG_VALUE = 1;
    private static final int TREE_VALUE = 2;

    private static final int TREE_BYTES = 48;
    private static final int TREE_FLAGS = 4;
    private static final int TREE_DEPTH = 6;
    private static final int TREE_RECORDS = 32;
    private static final int TREE_ROOT = 40;
    private static final int DEPTH_MAX = 32;
    private static final long NO_ROOT = -1;

    private static final int MAGIC = 0xBEEFC0DE;
    private static final int VERSION = 1;
    private static final int META_PAGES = 2;
    private static final int META_VERSION = 20;
    private static final int META_MAP_BYTES = 32;
    private static final int META_FREE_LIST = 40;
    private static final int META_TABLES = META_FREE_LIST + TREE_BYTES;
    private static final int META_LAST_PAGE = META_TABLES + TREE_BYTES;
    private static final int META_COMMIT = META_LAST_PAGE + Long.BYTES;
    private static final int META_BYTES = META_COMMIT + Long.BYTES;

    private enum Kind {
        FREE_LIST,
        TABLES,
        TABLE
    }

    private final FileChannel file;
    private long fileBytes;

    /** The pages that a tree or the free list refers to. No page may be referred to twice. */
    private final BitSet claimed = new BitSet();

    private int pageBytes;
    private long lastPage;

    private PageCheck(FileChannel file) throws IOException {
        this.file = file;
        this.fileBytes = file.size();
    }

    /**
     * Reads all pages of the environment in a directory, except those of long values.
     *
     * @return the first damage; empty if there is none, or no data file
     * @throws IOException when the file cannot be read
     */
    public static Optional<String> run(Path directory) throws IOException {
        Path path = directory.resolve(LmdbEnvironment.DATA_FILE);
        if (!Files.exists(path) || Files.size(path) == 0) {
            return Optional.empty();
        }
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            new PageCheck(file).run();
            return Optional.empty();
        } catch (DamagedPagesException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private void run() throws IOException {
        ByteBuffer first = read(buffer(META_BYTES), 0);
        pageBytes = first.getInt(META_FREE_LIST);
        check(first.getInt(HEADER_BYTES) == MAGIC, 0, "is no meta page");
        if (first.getInt(META_VERSION) != VERSION) {
            // LMDB refuses other formats by itself.
            return;
        }
        boolean sized = Integer.bitCount(pageBytes) == 1 && pageBytes >= PAGE_BYTES_MIN && pageBytes <= PAGE_BYTES_MAX;
        check(sized, 0, "has an invalid page size");
        ByteBuffer second = read(buffer(META_BYTES), pageBytes);
        // Magic and version.
        boolean alike = second.getLong(HEADER_BYTES) == first.getLong(HEADER_BYTES);
        check(alike && second.getInt(META_FREE_LIST) == pageBytes, 1, "does not match the first meta page");
        int newest = Long.compareUnsigned(first.getLong(META_COMMIT), second.getLong(META_COMMIT)) < 0 ? 1 : 0;
        ByteBuffer meta = newest == 0 ? first : second;
        // A writer may have lengthened the file for this commit.
        fileBytes = file.size();
        lastPage = meta.getLong(META_LAST_PAGE);
        long mapPages = Math.min(meta.getLong(META_MAP_BYTES) / pageBytes, Integer.MAX_VALUE);
        check((meta.getLong(META_COMMIT) & 1) == newest, newest, "has an invalid commit number");
        check(lastPage >= META_PAGES - 1 && lastPage < mapPages, newest, "has an invalid last page");
        new Tree("the list of tables", Kind.TABLES).walk(meta, META_TABLES);
        new Tree("the free list", Kind.FREE_LIST).walk(meta, META_FREE_LIST);
    }

    private final class Tree {
        private final String name;
        private final Kind kind;
        private ByteBuffer[] levels = new ByteBuffer[0];
        private long records;

        /** The last key in the order of the walk, of a leaf or a branch. */
        private final byte[] previous = new byte[pageBytes];

        private int previousBytes;

        /** The first key below a key of a branch may be equal to it. */
        private boolean afterBranchKey;

        Tree(String name, Kind kind) {
            this.name = name;
            this.kind = kind;
        }

        /** Checks the tree that is described at an offset of a page. */
        void walk(ByteBuffer page, int at) throws IOException {
            long root = page.getLong(at + TREE_ROOT);
            int depth = page.getChar(at + TREE_DEPTH);
            boolean plain = kind == Kind.FREE_LIST || page.getChar(at + TREE_FLAGS) == 0;
            if (!plain || depth > DEPTH_MAX || (depth == 0) != (root == NO_ROOT)) {
                throw new DamagedPagesException(name + " has invalid flags or an invalid depth");
            }
            levels = new ByteBuffer[depth];
            Arrays.setAll(levels, level -> buffer(pageBytes));
            if (depth > 0) {
                walk(root, 0);
            }
            long expected = page.getLong(at + TREE_RECORDS);
            if (records != expected) {
                throw new DamagedPagesException(
                        name + " should have " + expected + " records, but " + records + " were found");
            }
        }

        private void walk(long number, int level) throws IOException {
            boolean leaf = level == levels.length - 1;
            ByteBuffer page = readPage(levels[level], number, leaf ? LEAF : BRANCH);
            int lower = page.getChar(LOWER);
            int upper = page.getChar(UPPER);
            int nodes = (lower - HEADER_BYTES) / Character.BYTES;
            int nodesMin = leaf || kind == Kind.FREE_LIST ? 1 : 2;
            require(nodes >= nodesMin && lower <= upper && upper <= pageBytes, number, "has an invalid header");
            long room = (long) pageBytes - upper;
            for (int i = 0; i < nodes; i++) {
                int node = page.getChar(HEADER_BYTES + i * Character.BYTES);
                require(node >= upper && node + NODE_BYTES <= pageBytes, number, "has a node outside of it");
                int keyBytes = page.getChar(node + NODE_KEY_LENGTH);
                int flags = page.getChar(node + NODE_FLAGS);
                long size = Integer.toUnsignedLong(page.getInt(node));
                long nodeBytes = NODE_BYTES + keyBytes + (!leaf ? 0 : flags == LONG_VALUE ? Long.BYTES : size);
                room -= nodeBytes;
                require(node + nodeBytes <= pageBytes && room >= 0, number, "has a node that is too long");
                // The first key of a branch has no meaning.
                if (leaf || i > 0) {
                    require(follows(page, node + NODE_BYTES, keyBytes), number, "has a key that is out of order");
                    afterBranchKey = !leaf;
                }
                if (leaf) {
                    records++;
                    value(page, number, node + NODE_BYTES, keyBytes, flags, size);
                } else {
                    walk(size | (long) flags << Integer.SIZE, level + 1);
                }
            }
        }

        /** Whether a key comes after the previous one, whose place it then takes. */
        private boolean follows(ByteBuffer page, int at, int bytes) {
            int order;
            if (kind != Kind.FREE_LIST) {
                order = Arrays.compareUnsigned(page.array(), at, at + bytes, previous, 0, previousBytes);
            } else if (bytes == Long.BYTES) {
                long before = ByteBuffer.wrap(previous).order(page.order()).getLong();
                order = Long.compareUnsigned(page.getLong(at), before);
            } else {
                return false;
            }
            page.get(at, previous, 0, bytes);
            previousBytes = bytes;
            return order > 0 || (order == 0 && afterBranchKey);
        }

        private void value(ByteBuffer page, long number, int key, int keyBytes, int flags, long bytes)
                throws IOException {
            int at = key + keyBytes;
            if (kind == Kind.TABLES) {
                require(flags == TREE_VALUE && bytes == TREE_BYTES, number, "has an invalid table");
                new Tree("table " + new String(page.array(), key, keyBytes, UTF_8), Kind.TABLE).walk(page, at);
                return;
            }
            require(flags == 0 || flags == LONG_VALUE, number, "has a node with invalid flags");
            long offset = flags == LONG_VALUE ? longValue(page.getLong(at), bytes) : number * pageBytes + at;
            if (kind == Kind.FREE_LIST) {
                freePages(number, offset, bytes);
            }
        }

        /** Returns the offset of the value in the file. */
        private long longValue(long first, long bytes) throws IOException {
            long pages = Integer.toUnsignedLong(
                    readPage(buffer(HEADER_BYTES), first, OVERFLOW).getInt(LOWER));
            boolean fits = HEADER_BYTES + bytes <= pages * pageBytes && (first + pages) * pageBytes <= fileBytes;
            require(fits, first, "begins a value of an invalid length");
            for (long i = 1; i < pages; i++) {
                claim(first + i);
            }
            return first * pageBytes + HEADER_BYTES;
        }

        private void freePages(long number, long offset, long bytes) throws IOException {
            long count = read(buffer(Long.BYTES), offset).getLong(0);
            require(count >= 0 && count < bytes / Long.BYTES, number, "has an invalid number of free pages");
            ByteBuffer piece = buffer((int) Math.min(count * Long.BYTES, pageBytes));
            for (long done = 0; done < count; ) {
                piece.clear().limit((int) Math.min((count - done) * Long.BYTES, piece.capacity()));
                read(piece, offset + (done + 1) * Long.BYTES);
                for (; piece.hasRemaining(); done++) {
                    claim(piece.getLong());
                }
            }
        }

        private ByteBuffer readPage(ByteBuffer page, long number, int flags) throws IOException {
            claim(number);
            read(page.clear(), number * pageBytes);
            require(page.getLong(0) == number && page.getChar(FLAGS) == flags, number, "is another page");
            return page;
        }

        private void claim(long number) {
            require(number >= META_PAGES && number <= lastPage, number, "does not exist");
            require(!claimed.get((int) number), number, "is used twice");
            claimed.set((int) number);
        }

        private void require(boolean holds, long page, String problem) {
            if (!holds) {
                throw new DamagedPagesException("page " + Long.toUnsignedString(page) + " of " + name + " " + problem);
            }
        }
    }

    private static void check(boolean holds, int metaPage, String problem) {
        if (!holds) {
            throw new DamagedPagesException("page " + metaPage + " " + problem);
        }
    }

    private static ByteBuffer buffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }

    /** Fills a buffer from position 0 to its limit, and rewinds it. */
    private ByteBuffer read(ByteBuffer buffer, long offset) throws IOException {
        while (buffer.hasRemaining()) {
            if (file.read(buffer, offset + buffer.position()) < 0) {
                throw new DamagedPagesException(
                        "the file has " + fileBytes + " bytes, but there is a page at offset " + offset);
            }
        }
        return buffer.rewind();
    }
}
