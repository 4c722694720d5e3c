package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.client.EtcdClient;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The writes that take the keys of a prefix from one state back to an earlier one.
 *
 * <p>A step is a key-value with the value and the lease to write, or with the version 0 for a deletion. Its
 * modification revision is the one that the key must still have, which is 0 for a key that does not exist.
 */
public final class UndoPlan implements AutoCloseable {
    /** What has happened to a key between the two states. */
    public enum Change {
        DELETED,
        CHANGED,
        CREATED,
        /** It was deleted or changed, and its old lease has ended. Without that lease it would stay for ever. */
        LEASE_ENDED,
        /** After the later state, an earlier run or somebody else has given it the wanted one. */
        ALREADY,
        /** It was written after the later state, and is left alone. */
        CONFLICT
    }

    private static final int EXAMPLES = 3;
    private static final int LEASES_REMEMBERED = 100_000;

    private final EtcdClient client;
    private final boolean deletesNew;
    private final LaterWrites laterWrites;
    private final Spool steps;
    private final Map<Change, Tally> changes = new EnumMap<>(Change.class);
    private final Map<Long, Boolean> leasesLive = new HashMap<>();
    private final long revision;
    private final String source;
    private final List<String> doubts;

    private UndoPlan(Past past, Past.State then, Past.State now, LaterWrites laterWrites, boolean deletesNew)
            throws IOException {
        this.laterWrites = laterWrites;
        this.deletesNew = deletesNew;
        client = past.client();
        revision = then.revision();
        source = then.source();
        doubts = then.doubts();
        steps = new Spool(past.scratch());
        compare(then.keys().read(), now.keys().read());
    }

    /** @param plannedAt the revision whose keys are taken back. Later writes are left alone. */
    public static UndoPlan of(
            Past past, HistoryWatch watch, ByteString prefix, Target target, long plannedAt, boolean deletesNew)
            throws IOException {
        KeyRange range = KeyRange.ofPrefix(prefix);
        try (Past.State now = past.own().at(new Target.AtRevision(plannedAt), range);
                LaterWrites later = new LaterWrites(past.own(), watch, range, plannedAt);
                Past.State then = past.at(target, range)) {
            if (then.revision() > plannedAt && !past.isForeign()) {
                throw new IOException("revision " + then.revision() + " is later than --planned-at");
            }
            return new UndoPlan(past, then, now, later, deletesNew);
        }
    }

    private void compare(Spool.Reader earlier, Spool.Reader later) throws IOException {
        KeyValue then = earlier.next();
        KeyValue now = later.next();
        while (then != null || now != null) {
            if (then != null && (now == null || KeyRange.KEY_ORDER.compare(then.getKey(), now.getKey()) < 0)) {
                bringBack(Change.DELETED, then, 0);
                then = earlier.next();
            } else if (then != null && now != null && then.getKey().equals(now.getKey())) {
                if (!isAsWanted(then, now)) {
                    bringBack(Change.CHANGED, then, now.getModRevision());
                }
                then = earlier.next();
                now = later.next();
            } else if (now != null) {
                if (deletesNew) {
                    bringBack(
                            Change.CREATED,
                            KeyValue.newBuilder().setKey(now.getKey()).build(),
                            now.getModRevision());
                } else {
                    tally(Change.CREATED).add(now.getKey());
                }
                now = later.next();
            }
        }
    }

    /** @param found the default instance for a key that does not exist */
    static boolean isAsWanted(KeyValue wanted, KeyValue found) {
        return (wanted.getVersion() == 0) == (found.getVersion() == 0)
                && wanted.getValue().equals(found.getValue())
                && wanted.getLease() == found.getLease();
    }

    private void bringBack(Change change, KeyValue then, long guard) throws IOException {
        KeyValue later = laterWrites.of(then.getKey());
        if (later != null) {
            tally(isAsWanted(then, later) ? Change.ALREADY : Change.CONFLICT).add(then.getKey());
        } else if (then.getLease() != 0 && !lives(then.getLease())) {
            tally(Change.LEASE_ENDED).add(then.getKey());
        } else {
            tally(change).add(then.getKey());
            steps.add(then.toBuilder().setModRevision(guard).build());
        }
    }

    private boolean lives(long lease) {
        if (leasesLive.size() == LEASES_REMEMBERED) {
            leasesLive.clear();
        }
        return leasesLive.computeIfAbsent(
                lease, id -> client.leases().timeToLive(id).isPresent());
    }

    public Tally tally(Change change) {
        return changes.computeIfAbsent(change, _ -> new Tally(EXAMPLES));
    }

    /** The revision to which the keys go back. */
    public long revision() {
        return revision;
    }

    /** Where the old values come from. */
    public String source() {
        return source;
    }

    /** Sentences on how the revision may differ from the time that was asked for. */
    public List<String> doubts() {
        return doubts;
    }

    public long writes() {
        return steps.count();
    }

    Spool steps() {
        return steps;
    }

    @Override
    public void close() throws IOException {
        steps.close();
    }
}
