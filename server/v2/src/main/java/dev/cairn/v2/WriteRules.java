package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a write does, given the state that was read. The transaction is conditional on everything that the
 * decision is based on, so that it does exactly this or nothing. Has no side effects; used for one read of the store,
 * then discarded.
 */
final class WriteRules {
    /** Earlier expiration times are ignored when a node is created: the node does not expire. */
    private static final long EARLIEST = 946_684_800_000_000_000L;

    /**
     * How a write is sent.
     *
     * @param position the number of writes in its {@link WritePipeline} that are sent before it, from the same read
     * @param exactName whether a new in-order key must fail if another v2 write takes the index that it is named after
     * @param blind whether a set or an update applies to whichever version of the file it finds
     */
    record Slot(int position, boolean exactName, boolean blind) {
        /** All positions are below this number. It is part of the stamps, so all members must agree on it. */
        static final int POSITIONS = 256;

        static final Slot ALONE = new Slot(0, true, false);
    }

    private final KeyRequest request;
    private final LookupResult found;
    private final Slot slot;
    private final long expiration;
    private final long lease;
    private final long nowNanos;
    private final List<Compare> conditions = new ArrayList<>();
    private final List<RequestOp> changes = new ArrayList<>();

    /**
     * @param expiration in nanoseconds of the epoch, 0 if the node does not expire
     * @param lease for a node that expires; 0 until it has been granted
     */
    WriteRules(KeyRequest request, LookupResult found, Slot slot, long expiration, long lease, long nowNanos) {
        this.request = request;
        this.found = found;
        this.slot = slot;
        this.expiration = expiration;
        this.lease = lease;
        this.nowNanos = nowNanos;
    }

    /** Whether a node created with this expiration expires at all. */
    static boolean expires(long expiration) {
        return expiration >= EARLIEST;
    }

    /** The path to read for a request. For a new in-order key, this is a node of the directory. */
    static String pathToRead(KeyRequest request) {
        return request.method().equals("POST") ? request.path() + "/0" : request.path();
    }

    /** Whether the outcome of a request depends on the contents of the directory at its path. */
    static boolean needsEmptyDirectory(KeyRequest request, LookupResult found) {
        Node node = found.node();
        return request.intent() == KeyRequest.Intent.DELETE
                && request.dir()
                && !request.recursive()
                && node != null
                && node.dir()
                && !found.path().isEmpty();
    }

    /** @param occupied whether the directory at the path contains nodes; only determined where it matters */
    WritePlan decide(boolean occupied) {
        return switch (request.intent()) {
            case CREATE -> request.method().equals("POST") ? createInOrder() : create(found.path(), "create", false);
            case SET -> slot.blind() ? blindSet() : set();
            case UPDATE -> slot.blind() ? blindUpdate() : update();
            case COMPARE_AND_SWAP -> compareAndSwap();
            case COMPARE_AND_DELETE -> compareAndDelete();
            case DELETE -> delete(occupied);
            case GET -> throw new IllegalArgumentException("not a write: " + request.method());
        };
    }

    private WritePlan set() {
        if (request.refresh() && found.node() == null) {
            return WritePlan.refused(found.missing());
        }
        return create(found.path(), "set", true);
    }

    private WritePlan blindSet() {
        return blindWrite(
                "set", expires(expiration) ? new NodeMetadata(0, lease, expiration) : NodeMetadata.NONE, true);
    }

    /** An update depends only on the creation index. The first of a pipeline stores it for the others to compare. */
    private WritePlan blindUpdate() {
        long created = Objects.requireNonNull(found.node()).created();
        ByteString key = NodeLayout.facts(found.path(), false);
        KeyValue facts = found.facts();
        boolean needsFacts = facts != null || expiration != 0;
        boolean stored = facts != null && NodeMetadata.decode(facts.getValue()).created() == created;
        if (stored || needsFacts && slot.position() > 0) {
            conditions.addAll(NodeMetadata.hasCreated(key, created));
        } else {
            compareWritten(key, facts, 0);
        }
        return blindWrite("update", new NodeMetadata(created, expiration == 0 ? 0 : lease, expiration), needsFacts);
    }

    /** Overwrites any version of the file, and reads that version for {@link WritePlan#completedBy}. */
    private WritePlan blindWrite(String action, NodeMetadata facts, boolean needsFacts) {
        String path = found.path();
        compareParents();
        conditions.add(TxnOps.created(
                NodeLayout.file(path), Objects.requireNonNull(found.raw()).getCreateRevision()));
        conditions.add(TxnOps.created(NodeLayout.directory(path), 0));
        changes.add(TxnOps.range(NodeLayout.file(path)));
        changes.add(TxnOps.range(NodeLayout.facts(path, false)));
        PutRequest.Builder put = PutRequest.newBuilder()
                .setKey(NodeLayout.file(path))
                .setValue(request.value())
                .setIgnoreValue(request.refresh())
                .setLease(facts.lease());
        changes.add(RequestOp.newBuilder().setRequestPut(put).build());
        if (needsFacts) {
            changes.add(TxnOps.put(NodeLayout.facts(path, false), facts.encode(), facts.lease()));
        }
        Node node = new Node(path, false, request.value(), 0, facts.created(), facts.expiration(), 0, List.of());
        Node unknown = new Node(path, false, null, 0, 0, 0, 0, List.of());
        return plan(action, node, unknown, null);
    }

    /**
     * Names the key after the earliest revision that it can get. So no name exceeds the store's revision, and a later
     * read leads to a higher name.
     *
     * <p>Each in-order key rewrites the facts of its directory. The first key of a pipeline requires that they are
     * unchanged since the read. Each further key requires that its predecessor was the last to write them: the stamp
     * tells the predecessor from a key that was named after another read, and the version reveals writers that keep the
     * stamp, as earlier builds do.
     */
    private WritePlan createInOrder() {
        int position = slot.position();
        String path = request.path() + "/" + String.format(Locale.ROOT, "%020d", found.revision() + 1 + position);
        if (slot.exactName()) {
            compareWritten(NodeLayout.ACTION, found.action(), position);
        }
        ByteString guard = NodeLayout.facts(request.path(), true);
        KeyValue stored = found.parentFacts();
        NodeMetadata facts = stored == null ? NodeMetadata.NONE : NodeMetadata.decode(stored.getValue());
        long stamp = found.revision() * Slot.POSITIONS + position;
        compareWritten(guard, stored, position);
        if (position > 0) {
            conditions.add(facts.withStamp(stamp - 1).isStoredAt(guard));
        }
        changes.add(TxnOps.put(guard, facts.withStamp(stamp).encode(), 0));
        return create(path, "create", false);
    }

    private WritePlan create(String path, String action, boolean replace) {
        if (path.isEmpty()) {
            return WritePlan.refused(found.error(ErrorCode.ROOT_READ_ONLY, "/"));
        }
        int there = found.markers().size();
        if (found.fileInTheWay()) {
            return WritePlan.refused(
                    found.error(ErrorCode.NOT_DIR, found.above().get(there)));
        }
        Node prev = path.equals(found.path()) ? found.node() : null;
        if (prev != null && !replace) {
            return WritePlan.refused(found.error(ErrorCode.NODE_EXIST, path));
        }
        if (prev != null && prev.dir()) {
            return WritePlan.refused(found.error(ErrorCode.NOT_FILE, path));
        }
        boolean expires = expires(expiration);
        compareParents();
        String firstNew = null;
        for (String directory : found.above().subList(there, found.above().size())) {
            firstNew = firstNew == null ? directory : firstNew;
            changes.add(TxnOps.put(NodeLayout.directory(directory), ByteString.EMPTY, 0));
        }
        if (prev == null) {
            conditions.add(TxnOps.created(NodeLayout.file(firstNew == null ? path : firstNew), 0));
        } else {
            conditions.add(TxnOps.modified(NodeLayout.file(path), prev.modified()));
        }
        if (request.dir() && firstNew == null) {
            firstNew = path;
        }
        conditions.add(
                firstNew == null
                        ? TxnOps.created(NodeLayout.directory(path), 0)
                        : TxnOps.empty(NodeLayout.directory(firstNew), NodeLayout.directoryEnd(firstNew)));
        ByteString value = null;
        if (request.dir()) {
            if (prev != null) {
                changes.add(TxnOps.delete(NodeLayout.file(path)));
                changes.add(TxnOps.delete(NodeLayout.facts(path, false)));
            }
            changes.add(TxnOps.put(NodeLayout.directory(path), ByteString.EMPTY, expires ? lease : 0));
            changes.add(
                    expires
                            ? TxnOps.put(
                                    NodeLayout.facts(path, true), new NodeMetadata(0, lease, expiration).encode(), 0)
                            : TxnOps.delete(NodeLayout.facts(path, true)));
            if (expires) {
                changes.add(expiringEntry(path, 0));
            }
        } else {
            value = request.refresh() && prev != null ? Objects.requireNonNull(prev.value()) : request.value();
            changes.add(TxnOps.put(NodeLayout.file(path), value, expires ? lease : 0));
            // A set replaces the node, although in v3 the key stays the same.
            if (expires || prev != null) {
                NodeMetadata facts = expires ? new NodeMetadata(0, lease, expiration) : NodeMetadata.NONE;
                changes.add(TxnOps.put(NodeLayout.facts(path, false), facts.encode(), expires ? lease : 0));
            }
        }
        Node node = new Node(path, request.dir(), value, 0, 0, expires ? expiration : 0, 0, List.of());
        return plan(action, node, prev, firstNew);
    }

    private WritePlan update() {
        Node prev = found.node();
        if (found.path().isEmpty()) {
            return WritePlan.refused(found.error(ErrorCode.ROOT_READ_ONLY, "/"));
        }
        if (prev == null) {
            return WritePlan.refused(found.missing());
        }
        if (prev.dir() && !request.value().isEmpty()) {
            return WritePlan.refused(found.error(ErrorCode.NOT_FILE, found.path()));
        }
        if (!prev.dir()) {
            return overwrite("update", prev);
        }
        compareParents();
        compareNode();
        ByteString facts = NodeLayout.facts(found.path(), true);
        boolean expires = expiration != 0;
        changes.add(TxnOps.put(NodeLayout.directory(found.path()), ByteString.EMPTY, expires ? lease : 0));
        if (prev.expiration() != 0 && prev.expiration() != expiration) {
            changes.add(TxnOps.delete(NodeLayout.expiring(found.path(), prev.expiration())));
        }
        if (expires) {
            changes.add(TxnOps.put(facts, new NodeMetadata(0, lease, expiration).encode(), 0));
            changes.add(expiringEntry(found.path(), prev.created()));
        } else if (found.facts() != null) {
            // If the facts were deleted, an in-order key that was named before they existed would find them unchanged.
            changes.add(TxnOps.put(facts, NodeMetadata.NONE.encode(), 0));
        }
        return plan(
                "update", new Node(found.path(), true, null, 0, prev.created(), expiration, 0, List.of()), prev, null);
    }

    /** The entry by which the directory is found after its lease has expired. */
    private RequestOp expiringEntry(String path, long created) {
        return TxnOps.put(NodeLayout.expiring(path, expiration), ByteString.copyFromUtf8(Long.toString(created)), 0);
    }

    private WritePlan compareAndSwap() {
        if (found.path().isEmpty()) {
            return WritePlan.refused(found.error(ErrorCode.ROOT_READ_ONLY, "/"));
        }
        Node prev = found.node();
        V2Error refusal = compared(prev);
        return refusal != null || prev == null
                ? WritePlan.refused(refusal == null ? found.missing() : refusal)
                : overwrite("compareAndSwap", prev);
    }

    /** Writes a file without replacing the node. */
    private WritePlan overwrite(String action, Node prev) {
        compareParents();
        compareNode();
        ByteString value = request.refresh() ? Objects.requireNonNull(prev.value()) : request.value();
        boolean expires = expiration != 0;
        changes.add(TxnOps.put(NodeLayout.file(found.path()), value, expires ? lease : 0));
        boolean replaced = prev.created() != Objects.requireNonNull(found.raw()).getCreateRevision();
        ByteString facts = NodeLayout.facts(found.path(), false);
        if (expires || replaced) {
            NodeMetadata now = new NodeMetadata(prev.created(), expires ? lease : 0, expires ? expiration : 0);
            changes.add(TxnOps.put(facts, now.encode(), expires ? lease : 0));
        } else if (found.facts() != null) {
            changes.add(TxnOps.delete(facts));
        }
        return plan(
                action, new Node(found.path(), false, value, 0, prev.created(), expiration, 0, List.of()), prev, null);
    }

    private WritePlan compareAndDelete() {
        Node prev = found.node();
        V2Error refusal = compared(prev);
        return refusal != null || prev == null
                ? WritePlan.refused(refusal == null ? found.missing() : refusal)
                : remove("compareAndDelete", prev);
    }

    private WritePlan delete(boolean occupied) {
        if (found.path().isEmpty()) {
            return WritePlan.refused(found.error(ErrorCode.ROOT_READ_ONLY, "/"));
        }
        Node prev = found.node();
        if (prev == null) {
            return WritePlan.refused(found.missing());
        }
        if (prev.dir() && !request.dir() && !request.recursive()) {
            return WritePlan.refused(found.error(ErrorCode.NOT_FILE, found.path()));
        }
        if (prev.dir() && occupied && !request.recursive()) {
            return WritePlan.refused(found.error(ErrorCode.DIR_NOT_EMPTY, found.path()));
        }
        return remove("delete", prev);
    }

    private WritePlan remove(String action, Node prev) {
        String path = found.path();
        compareParents();
        compareNode();
        if (prev.dir()) {
            if (!request.recursive()) {
                // Keys left by expired directories are deleted too. Keys that were written since the read have not been
                // checked.
                conditions.add(TxnOps.unchangedSince(
                        NodeLayout.after(NodeLayout.directory(path)), NodeLayout.directoryEnd(path), found.revision()));
            }
            changes.add(TxnOps.delete(NodeLayout.directory(path), NodeLayout.directoryEnd(path)));
            changes.add(TxnOps.delete(NodeLayout.facts(path, true), NodeLayout.factsEnd(path)));
            if (prev.expiration() != 0) {
                changes.add(TxnOps.delete(NodeLayout.expiring(path, prev.expiration())));
            }
        } else {
            changes.add(TxnOps.delete(NodeLayout.file(path)));
            if (found.facts() != null) {
                changes.add(TxnOps.delete(NodeLayout.facts(path, false)));
            }
        }
        return plan(action, new Node(path, prev.dir(), null, 0, prev.created(), 0, 0, List.of()), prev, null);
    }

    /** The error if the node does not match the request's conditions; null if it matches. */
    private @Nullable V2Error compared(@Nullable Node node) {
        if (node == null) {
            return found.missing();
        }
        if (node.dir()) {
            return found.error(ErrorCode.NOT_FILE, found.path());
        }
        ByteString value = Objects.requireNonNull(node.value());
        boolean indexMatches = request.prevIndex() == 0 || request.prevIndex() == node.modified();
        boolean valueMatches =
                request.prevValue().isEmpty() || request.prevValue().equals(value);
        String values = "[" + request.prevValue().toStringUtf8() + " != " + value.toStringUtf8() + "]";
        String indexes = "[" + Long.toUnsignedString(request.prevIndex()) + " != " + node.modified() + "]";
        if (indexMatches) {
            return valueMatches ? null : found.error(ErrorCode.TEST_FAILED, values);
        }
        return found.error(ErrorCode.TEST_FAILED, valueMatches ? indexes : values + " " + indexes);
    }

    /** Requires that the directories above the node are unchanged. */
    private void compareParents() {
        for (int i = 0; i < found.markers().size(); i++) {
            conditions.add(TxnOps.created(
                    NodeLayout.directory(found.above().get(i)),
                    found.markers().get(i).getCreateRevision()));
        }
    }

    /** Requires that the node is unchanged. */
    private void compareNode() {
        KeyValue raw = Objects.requireNonNull(found.raw());
        conditions.add(TxnOps.modified(raw.getKey(), raw.getModRevision()));
    }

    /** Requires that the key has been written exactly so many times since it was read. */
    private void compareWritten(ByteString key, @Nullable KeyValue read, int times) {
        KeyValue before = read == null ? KeyValue.getDefaultInstance() : read;
        conditions.add(
                times == 0
                        ? TxnOps.modified(key, before.getModRevision())
                        : Compare.newBuilder()
                                .setKey(key)
                                .setTarget(Compare.CompareTarget.VERSION)
                                .setResult(Compare.CompareResult.EQUAL)
                                .setVersion(before.getVersion() + times)
                                .build());
    }

    private WritePlan plan(String action, Node node, @Nullable Node prev, @Nullable String firstNew) {
        ActionRecord record = new ActionRecord(action, quiet(), false, nowNanos, node, prev);
        changes.add(TxnOps.put(NodeLayout.ACTION, record.encode(), 0));
        return new WritePlan(null, conditions, changes, record, node, prev, firstNew);
    }

    /**
     * Only a write to an existing node can be a refresh. Creating or deleting a node always produces an event, even if
     * the request asks for a refresh.
     */
    private boolean quiet() {
        return switch (request.intent()) {
            case SET, UPDATE, COMPARE_AND_SWAP -> request.refresh();
            case CREATE, DELETE, COMPARE_AND_DELETE, GET -> false;
        };
    }
}
