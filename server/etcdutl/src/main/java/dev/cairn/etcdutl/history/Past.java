package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Keys;
import dev.cairn.client.Query;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The earlier states of a cluster: from its history while that reaches, and otherwise from its backups.
 *
 * @param revision that of the cluster when the command began
 * @param backups null if the operator has named none
 */
public record Past(
        EtcdClient client,
        long revision,
        KnownTimes times,
        @Nullable ClusterBackups backups,
        Path scratch) {
    static final String NEEDS_BACKUPS = "name the cluster's backups with --backups";

    /**
     * The keys of a range at one revision.
     *
     * @param source where they come from, for a person
     * @param doubts sentences on how the revision may differ from the time that was asked for
     */
    record State(long revision, String source, List<String> doubts, Spool keys) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            keys.close();
        }
    }

    /** The state that an operator has asked for. */
    State at(Target target, KeyRange range) throws IOException {
        if (backups != null && backups.isForeign()) {
            return fromBackups(backups.find(this, range, target), range, List.of());
        }
        if (target instanceof Target.AtRevision(long wanted)) {
            return at(wanted, range, List.of(), null);
        }
        Instant time = ((Target.AtTime) target).time();
        KnownTimes.Found seen = times.revisionAt(time).orElse(null);
        if (seen != null) {
            return at(seen.revision(), range, seen.doubt().isEmpty() ? List.of() : List.of(seen.doubt()), null);
        }
        if (backups == null) {
            throw new IOException("the cluster does not know its revision at " + TypedTime.text(time)
                    + ": etcd keeps no times, and Cairn only since its start; use --to-revision, or " + NEEDS_BACKUPS);
        }
        PointInTime point = backups.find(this, range, target);
        List<String> doubts = point.notes().stream()
                .filter(note -> note.startsWith("Revision "))
                .toList();
        return at(point.revision(), range, doubts, point);
    }

    /** This past without a branch that the operator has named, whose revisions need not be those of the cluster. */
    Past own() {
        return isForeign() ? new Past(client, revision, times, null, scratch) : this;
    }

    /** Whether the operator has named a branch of the backups. */
    public boolean isForeign() {
        return backups != null && backups.isForeign();
    }

    private State at(long wanted, KeyRange range, List<String> doubts, @Nullable PointInTime point) throws IOException {
        if (wanted > revision) {
            throw new IOException("the cluster has not reached revision " + wanted + ": it is at " + revision);
        }
        Spool keys = new Spool(scratch);
        try (Stream<dev.cairn.client.KeyValue> scan =
                client.scan(Query.of(ofClient(range)).atRevision(wanted))) {
            for (var each = scan.iterator(); each.hasNext(); ) {
                keys.add(row(each.next()));
            }
            return new State(wanted, "the cluster's history", doubts, keys);
        } catch (EtcdException e) {
            keys.close();
            if (e.reason() != EtcdException.Reason.COMPACTED) {
                throw e;
            }
        }
        if (backups == null) {
            throw new IOException("revision " + wanted + " is compacted; " + NEEDS_BACKUPS);
        }
        return fromBackups(
                point == null ? backups.find(this, range, new Target.AtRevision(wanted)) : point, range, doubts);
    }

    private State fromBackups(PointInTime point, KeyRange range, List<String> doubts) throws IOException {
        Spool keys = new Spool(scratch);
        Objects.requireNonNull(backups).read(point, range, keys);
        return new State(point.revision(), "the backups", doubts, keys);
    }

    /** The oldest revision that the cluster can be read at. etcd's API tells that only by refusing older ones. */
    long oldestRevision(KeyRange range) {
        String key = Keys.of(range.start().toByteArray());
        long readable = revision;
        for (long compacted = 0; readable - compacted > 1; ) {
            long middle = compacted + (readable - compacted) / 2;
            try {
                client.get(Query.key(key).keysOnly().atRevision(middle));
                readable = middle;
            } catch (EtcdException e) {
                if (e.reason() != EtcdException.Reason.COMPACTED) {
                    throw e;
                }
                compacted = middle;
            }
        }
        return readable;
    }

    private static dev.cairn.client.KeyRange ofClient(KeyRange range) {
        return dev.cairn.client.KeyRange.of(
                range.start().toByteArray(), range.rangeEnd().toByteArray());
    }

    static KeyValue row(dev.cairn.client.KeyValue read) {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFrom(Keys.bytes(read.key())))
                .setValue(ByteString.copyFrom(read.bytes()))
                .setCreateRevision(read.createRevision())
                .setModRevision(read.modRevision())
                .setVersion(read.version())
                .setLease(read.lease())
                .build();
    }
}
