package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Map;

/** Pure functions: build v2 events from the key changes of one revision. */
final class EventFactory {
    private EventFactory() {}

    /** Completes a node that was recorded before its revision was known. */
    static Node at(Node node, long revision) {
        return new Node(
                node.path(),
                node.dir(),
                node.value(),
                revision,
                node.created() == 0 ? revision : node.created(),
                node.expiration(),
                node.lease(),
                List.of());
    }

    /** The event of a v2 write; values are taken from the changes. */
    static String recorded(ActionRecord record, long revision, Map<ByteString, Event> changes) {
        Node node = at(record.node(), revision);
        Node prev = record.prevNode();
        Event change = changes.get(NodeLayout.file(node.path()));
        if (change != null && !node.dir() && !record.removes()) {
            node = node.withValue(change.getKv().getValue());
        }
        if (prev != null && !prev.dir() && change != null) {
            prev = prev.withValue(change.getPrevKv().getValue());
        }
        return EventJson.event(record.action(), node, prev, record.writtenAt());
    }

    /**
     * The event of a change that did not come through v2: a lease expired, or a v3 client wrote the key.
     *
     * @param node as it was after the change or, if the change deleted it, before the change
     */
    static String inferred(Event change, Node node, long nowNanos) {
        long revision = change.getKv().getModRevision();
        KeyValue before = change.getPrevKv();
        if (change.getType() == Event.EventType.PUT) {
            Node now = new Node(node.path(), node.dir(), node.value(), revision, node.created(), 0, 0, List.of());
            if (!change.hasPrevKv()) {
                return EventJson.event("set", now, null, nowNanos);
            }
            long modified = node.dir() ? node.modified() : before.getModRevision();
            Node prev = new Node(
                    node.path(),
                    node.dir(),
                    node.dir() ? null : before.getValue(),
                    modified,
                    node.created(),
                    0,
                    0,
                    List.of());
            return EventJson.event("update", now, prev, nowNanos);
        }
        boolean expired = before.getLease() != 0;
        Node gone = new Node(node.path(), node.dir(), null, revision, node.created(), 0, 0, List.of());
        // The lease expires slightly later than the node's expiration time.
        long then = expired && node.expiration() != 0 ? Math.min(nowNanos, node.expiration()) : nowNanos;
        return EventJson.event(expired ? ActionRecord.EXPIRE : "delete", gone, node, then);
    }
}
