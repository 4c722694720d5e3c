package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.DeferredRange;
import dev.cairn.mvcc.range.RangeReader;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.simulation.plan.Weights;
import dev.cairn.testing.history.KeyValue;
import dev.cairn.testing.history.Messages;
import dev.cairn.testing.history.Request;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A read with any of the options of a range, whose result is compared with the {@link KeyJournal}. Like a server, it
 * keeps only the start of the response in memory, and reads the rest while other entries are applied.
 */
final class Query {
    private static final long PAUSE_NANOS_MAX = 100_000_000;

    /** Long enough for a write and a compaction to remove a version that the response still needs. */
    private static final long LONG_PAUSE_NANOS_MAX = 5_000_000_000L;

    private final SimProcess member;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final KeyJournal journal;
    private final Request.Range range;
    private final RangeRequest.Builder request;
    private final long keptBytesMax;
    private final long cutOffs;
    private final List<KeyValue> found = new ArrayList<>();

    Query(SimProcess member, World world) {
        this.member = member;
        scheduler = world.scheduler();
        random = scheduler.random();
        journal = world.journal();
        cutOffs = member.checks.cutOffs();
        range = random.nextBoolean()
                ? new Request.Range(SimClient.ALL_KEYS, SimClient.ALL_KEYS_END)
                : world.options().workload().keys().anyRange(random);
        keptBytesMax = Weights.oneOf(random, 0, 60, Long.MAX_VALUE);
        request = Messages.range(range)
                .setRevision(
                        random.nextBoolean()
                                ? 0
                                : Math.min(journal.anyRevision(random), member.store.currentRevision()))
                .setLimit(random.nextBoolean() ? 0 : random.nextInt(6))
                .setKeysOnly(random.nextInt(4) == 0);
    }

    void run() {
        step(random.nextInt(4) == 0 ? this::stream : this::range);
    }

    private interface Step {
        void run() throws KvException;
    }

    private void step(Step step) {
        try {
            step.run();
        } catch (KvException e) {
            long revision = request.getRevision();
            if (e.reason() != KvException.Reason.COMPACTED || revision == 0 || !journal.mayBeCompacted(revision)) {
                throw new AssertionError("read: " + this + " is refused", e);
            }
        }
    }

    private void later(long pauseNanosMax, Step step) {
        scheduler.after(random.nextLong(pauseNanosMax), "query", () -> member.execute(() -> step(step)));
    }

    private void range() throws KvException {
        request.setCountOnly(random.nextInt(5) == 0);
        if (random.nextBoolean()) {
            request.setSortTargetValue(random.nextInt(5)).setSortOrderValue(1 + random.nextInt(2));
        }
        if (random.nextInt(4) == 0) {
            request.setMinModRevision(bound()).setMaxModRevision(bound());
            request.setMinCreateRevision(bound()).setMaxCreateRevision(bound());
        }
        try (ResponseReservation memory = reservation()) {
            answer(member.store.range(request.build(), keptBytesMax, memory, MvccStore.UNSLICED), memory);
        }
    }

    /** The simulation has no ports, in whose queue a read could wait. */
    private ResponseReservation reservation() {
        return ResponseReservation.urgent(member.store.responseMemory());
    }

    private void answer(RangeResult result, ResponseReservation memory) {
        if (request.getRevision() == 0) {
            request.setRevision(result.revision());
        }
        receive(
                result,
                memory,
                Weights.oneOf(random, PAUSE_NANOS_MAX, LONG_PAUSE_NANOS_MAX),
                () -> check(result.count(), result.more()));
    }

    private long bound() {
        return random.nextInt(3) == 0 ? journal.anyRevision(random) : 0;
    }

    private void stream() throws KvException {
        RangeReader reader = member.store.rangeStream(request.build(), keptBytesMax);
        if (request.getRevision() == 0) {
            request.setRevision(reader.revision());
        }
        readOn(reader);
    }

    private void readOn(RangeReader reader) throws KvException {
        if (reader.hasNext()) {
            try (ResponseReservation memory = reservation()) {
                receive(reader.next(1 + random.nextInt(8), memory), memory, PAUSE_NANOS_MAX, () -> readOn(reader));
            }
        } else {
            check(reader.count(), reader.more());
        }
    }

    private void receive(RangeResult result, ResponseReservation memory, long pauseNanosMax, Step then) {
        memory.handOver();
        found.addAll(Messages.found(result.toResponse().getKvsList()).keyValues());
        member.checks.responseOpened();
        later(pauseNanosMax, () -> {
            member.checks.responseClosed();
            try (result) {
                found.addAll(rest(result.deferred()));
            } catch (KvException e) {
                // Only a snapshot or the lack of room under the quota may break off a response.
                if (member.checks.cutOffs() == cutOffs) {
                    throw new AssertionError("read: the response to " + this + " breaks off", e);
                }
                return;
            } finally {
                memory.closeAsOwner();
            }
            then.run();
        });
    }

    private List<KeyValue> rest(@Nullable DeferredRange deferred) throws KvException {
        ByteString.Output bytes = ByteString.newOutput();
        while (deferred != null && deferred.hasMore()) {
            ByteBuffer piece = ByteBuffer.allocate((int) Weights.oneOf(random, 7, 100, 100_000));
            deferred.read(piece);
            bytes.write(piece.array(), 0, piece.position());
        }
        if (deferred != null && bytes.size() != deferred.encodedBytes()) {
            throw new AssertionError("read: the response to " + this + " does not have its announced length");
        }
        return Messages.found(Conversions.parse(RangeResponse.parser(), bytes.toByteString())
                        .getKvsList())
                .keyValues();
    }

    private void check(long count, boolean more) {
        List<KeyValue> all = journal.keys(range, request.getRevision());
        Comparator<KeyValue> order = order();
        List<KeyValue> passed = all.stream()
                .filter(each -> !request.getCountOnly()
                        && isWithin(each.modRevision(), request.getMinModRevision(), request.getMaxModRevision())
                        && isWithin(
                                each.createRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision()))
                .sorted(order)
                .toList();
        int size = (int) (request.getLimit() == 0 ? passed.size() : Math.min(passed.size(), request.getLimit()));
        boolean right = count == all.size()
                && more == size < passed.size()
                && found.size() == size
                && Set.copyOf(found).size() == size;
        // Keys with equal sort values may come in any order.
        for (int i = 0; right && i < size; i++) {
            KeyValue got = found.get(i);
            KeyValue expected = passed.get(i);
            right = passed.stream().anyMatch(each -> shown(each).equals(got) && order.compare(each, expected) == 0);
        }
        if (!right) {
            throw new AssertionError("read: " + this + " returns " + found + " of " + count + " instead of " + passed);
        }
    }

    private static boolean isWithin(long revision, long min, long max) {
        return revision >= min && (max == 0 || revision <= max);
    }

    private KeyValue shown(KeyValue stored) {
        return request.getKeysOnly()
                ? new KeyValue(
                        stored.key(),
                        "",
                        stored.createRevision(),
                        stored.modRevision(),
                        stored.version(),
                        stored.lease())
                : stored;
    }

    private Comparator<KeyValue> order() {
        Comparator<KeyValue> ascending = switch (request.getSortTarget()) {
            case VERSION -> Comparator.comparingLong(KeyValue::version);
            case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
            case MOD -> Comparator.comparingLong(KeyValue::modRevision);
            case VALUE -> Comparator.comparing(KeyValue::value);
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::key);
        };
        return request.getSortOrder() == RangeRequest.SortOrder.DESCEND ? ascending.reversed() : ascending;
    }

    @Override
    public String toString() {
        return request.toString().replace('\n', ' ');
    }
}
