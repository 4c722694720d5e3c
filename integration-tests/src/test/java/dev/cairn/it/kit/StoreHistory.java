package dev.cairn.it.kit;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The complete data of a server: its history, read by a watch, and its current keys, read by a range.
 *
 * @param present the keys returned by the range
 * @param events all events from the first revision to the last
 * @param complete whether the history reaches the revision of the range
 */
public record StoreHistory(List<KeyValue> present, List<Event> events, boolean complete) {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /**
     * Reads from a server.
     *
     * @throws StatusRuntimeException if the server returns an error
     */
    public static StoreHistory read(String target) {
        return read(target, 1);
    }

    /** Like {@link #read(String)}, with the events starting at a revision. */
    public static StoreHistory read(String target, long from) {
        try (StubClient client = StubClient.of(target).withLargeResponses().withDeadline(LIMIT)) {
            RangeResponse present = client.get(prefixOf(""));
            List<Event> events = new ArrayList<>();
            boolean complete = watch(client, from, present.getHeader().getRevision(), events);
            return new StoreHistory(present.getKvsList(), events, complete);
        }
    }

    /** Returns whether the last revision was reached. */
    private static boolean watch(StubClient client, long from, long last, List<Event> events) {
        var all = WatchCreateRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0"));
        try (var watch = client.watch(watchOf(all.setStartRevision(from)))) {
            for (long seen = Math.max(1, from - 1); seen < last; ) {
                Optional<WatchResponse> response = watch.poll();
                if (response.isEmpty()) {
                    return false;
                }
                for (Event event : response.get().getEventsList()) {
                    events.add(event);
                    seen = event.getKv().getModRevision();
                }
            }
        } catch (StatusRuntimeException e) {
            if (!e.getStatus().isOk()) {
                throw e;
            }
            return false;
        }
        return true;
    }

    /** Checks that the history is complete and consistent with the current keys. */
    public void check() {
        if (!complete) {
            throw new AssertionError("the history stops after " + events.size() + " events");
        }
        Comparator<ByteString> bytes = ByteString.unsignedLexicographicalComparator();
        TreeMap<ByteString, KeyValue> expected = new TreeMap<>(bytes);
        for (Event event : events) {
            if (event.getType() == Event.EventType.PUT) {
                expected.put(event.getKv().getKey(), event.getKv());
            } else if (expected.remove(event.getKv().getKey()) == null) {
                throw new AssertionError("deleted, and never put: " + event);
            }
        }
        if (!present.equals(List.copyOf(expected.values()))) {
            List<KeyValue> surplus = new ArrayList<>(present);
            surplus.removeAll(expected.values());
            List<KeyValue> missing = new ArrayList<>(expected.values());
            missing.removeAll(present);
            throw new AssertionError("the present is not what the history says: " + present.size() + " keys, expected "
                    + expected.size() + "; surplus " + surplus + ", missing " + missing);
        }
    }
}
