package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Reads the contents of a directory at one revision, page by page. A non-recursive listing skips the contents of
 * subdirectories: if a page ends at a key inside a subdirectory, the next page starts after that subdirectory.
 *
 * <p>Bounded: listing fails for a directory with more than {@link #NODES_MAX} nodes or more than {@link #BYTES_MAX}.
 */
final class DirectoryReader {
    static final int NODES_MAX = 200_000;
    static final long BYTES_MAX = 64L << 20;

    private static final int PAGE = 1000;

    /** Memory that a node takes in addition to its key and value, as a record and as an element of maps and lists. */
    private static final int NODE_BYTES = 500;

    private static final Comparator<ByteString> BYTEWISE = ByteString.unsignedLexicographicalComparator();

    private final V3Store v3;
    private final String directory;
    private final boolean recursive;
    private final long revision;
    private int limit = PAGE;
    private int nodes;
    private long bytes;

    private DirectoryReader(V3Store v3, String directory, boolean recursive, long revision) {
        this.v3 = v3;
        this.directory = directory;
        this.recursive = recursive;
        this.revision = revision;
    }

    /**
     * The nodes in a directory, sorted by name at each level.
     *
     * @param hidden whether hidden nodes are listed too
     */
    static CompletionStage<List<Node>> read(
            V3Store v3, String directory, boolean recursive, boolean hidden, long revision) {
        DirectoryReader listing = new DirectoryReader(v3, directory, recursive, revision);
        ByteString begin = NodeLayout.directory(directory);
        CompletionStage<List<KeyValue>> keys = listing.pages(begin, NodeLayout.directoryEnd(directory));
        ByteString factsBegin = NodeLayout.facts(directory, true);
        return keys.thenCompose(found -> found.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : listing.pages(factsBegin, NodeLayout.factsEnd(directory))
                        .thenCompose(
                                facts -> v3.runInBackground(() -> tree(directory, recursive, hidden, found, facts))));
    }

    private CompletionStage<List<KeyValue>> pages(ByteString begin, ByteString end) {
        return page(begin, begin.size(), NodeLayout.after(begin), end, new ArrayList<>());
    }

    private CompletionStage<List<KeyValue>> page(
            ByteString begin, int rootSize, ByteString from, ByteString end, List<KeyValue> gathered) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(from)
                .setRangeEnd(end)
                .setRevision(revision)
                .setSerializable(true)
                .setLimit(limit)
                .build();
        return v3.range(request)
                .handle((response, failure) -> {
                    if (V3Failure.isOf(failure, V3Failure.Kind.TOO_LARGE) && limit > 1) {
                        limit = Math.max(1, limit / 8);
                        return page(begin, rootSize, from, end, gathered);
                    }
                    if (failure != null) {
                        return CompletableFuture.<List<KeyValue>>failedFuture(failure);
                    }
                    limit = Math.min(PAGE, 2 * limit);
                    ByteString next = take(response, rootSize, gathered);
                    return next == null
                            ? CompletableFuture.completedFuture(gathered)
                            : page(begin, rootSize, next, end, gathered);
                })
                .thenCompose(pages -> pages);
    }

    /** Keeps the keys that belong to the listing. Returns the start of the next page, or null after the last one. */
    private @Nullable ByteString take(RangeResponse response, int rootSize, List<KeyValue> gathered) {
        long before = bytes + (long) nodes * NODE_BYTES;
        for (KeyValue kv : response.getKvsList()) {
            if (recursive || childEnd(kv.getKey(), rootSize) == kv.getKey().size()) {
                gathered.add(kv);
                nodes++;
                bytes += kv.getKey().size() + kv.getValue().size();
            }
        }
        if (nodes > NODES_MAX || bytes > BYTES_MAX) {
            throw new V3Failure(
                    V3Failure.Kind.OTHER,
                    "directory is too large to list: more than " + NODES_MAX + " nodes or " + BYTES_MAX + " bytes");
        }
        v3.hold(bytes + (long) nodes * NODE_BYTES - before);
        if (!response.getMore() || response.getKvsCount() == 0) {
            return null;
        }
        ByteString last = response.getKvs(response.getKvsCount() - 1).getKey();
        int end = childEnd(last, rootSize);
        if (recursive || end == last.size() && last.byteAt(end - 1) != '/') {
            return NodeLayout.after(last);
        }
        return last.substring(0, end - 1).concat(ByteString.copyFromUtf8("0"));
    }

    /** The end of the name of the child that the key belongs to, including its slash. */
    private static int childEnd(ByteString key, int rootSize) {
        for (int i = rootSize; i < key.size(); i++) {
            if (key.byteAt(i) == '/') {
                return i + 1;
            }
        }
        return key.size();
    }

    private static List<Node> tree(
            String directory, boolean recursive, boolean hidden, List<KeyValue> keys, List<KeyValue> facts) {
        Map<String, KeyValue> factsOf = new HashMap<>();
        for (KeyValue kv : facts) {
            factsOf.put(NodeLayout.pathOfFacts(kv.getKey()), kv);
        }
        Branch root = new Branch(Node.ROOT);
        Map<String, Branch> directories = new HashMap<>();
        directories.put(directory, root);
        // A marker sorts before everything in its directory. A node whose parent has no marker no longer exists.
        for (KeyValue kv : keys) {
            String key = NodeLayout.pathOfKey(kv.getKey());
            boolean dir = key.endsWith("/");
            String path = dir ? key.substring(0, key.length() - 1) : key;
            String name = Paths.name(path);
            Branch parent = directories.get(Paths.parent(path));
            if (parent == null || name.isEmpty() || !hidden && name.startsWith("_")) {
                continue;
            }
            KeyValue known = factsOf.get(key);
            Branch branch = new Branch(dir ? Node.directory(path, kv, known) : Node.file(path, kv, known));
            parent.children.put(name, branch);
            if (dir && recursive) {
                directories.put(path, branch);
            }
        }
        return root.sorted();
    }

    /** A node whose children are being collected. A directory replaces a file of the same name. */
    private static final class Branch {
        private final Node node;
        private final Map<String, Branch> children = new HashMap<>();

        Branch(Node node) {
            this.node = node;
        }

        List<Node> sorted() {
            List<Node> nodes = new ArrayList<>(children.size());
            for (Branch child : children.values()) {
                nodes.add(child.children.isEmpty() ? child.node : child.node.withChildren(child.sorted()));
            }
            nodes.sort(
                    (a, b) -> BYTEWISE.compare(ByteString.copyFromUtf8(a.path()), ByteString.copyFromUtf8(b.path())));
            return nodes;
        }
    }
}
