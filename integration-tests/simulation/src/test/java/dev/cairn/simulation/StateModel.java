package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.lease.Lessor;
import dev.cairn.member.MemberCore;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.inspection.StoreInspection;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.simulation.plan.Keys;
import dev.cairn.testing.history.KeyValue;
import dev.cairn.testing.history.Messages;
import dev.cairn.testing.history.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The whole state after each entry. The keys are those of the {@link KeyJournal}, and the keys of the leases follow
 * from them. The rest is what the first member to apply the entry had in memory. A member is compared with the model
 * after each entry, and in full after a start, after a snapshot, at rest, and now and then in between.
 */
final class StateModel {
    private static final Request.Range ALL = new Request.Range(SimClient.ALL_KEYS, SimClient.ALL_KEYS_END);

    private static final int COUNTS = 3;

    /** The state besides the keys. */
    private record Rest(
            long revision,
            long compacted,
            List<Long> leases,
            Map<ByteString, ByteString> leaseRows,
            List<AlarmMember> alarms,
            long authRevision,
            boolean authEnabled,
            Map<String, List<?>> usersAndRoles,
            List<QuotaUsage> quotas,
            List<Member> members,
            Set<Long> removed) {}

    private record Compaction(long revision, long before) {}

    private final KeyJournal journal;
    private final Map<Long, Rest> byIndex = new HashMap<>();
    private final Map<Compaction, Integer> hashes = new HashMap<>();

    StateModel(KeyJournal journal) {
        this.journal = journal;
    }

    /** Compares all but the keys of a member whose store is at this entry. */
    void compareRest(Object member, MemberCore core, long index) {
        Rest found = restOf(core);
        same(member, "at entry " + index, found, byIndex.computeIfAbsent(index, first -> found));
    }

    private static Rest restOf(MemberCore core) {
        // The simulation has one thread, so it may read the tables.
        MvccStore store = (MvccStore) core.stateMachine().store();
        Map<ByteString, ByteString> leaseRows = new HashMap<>();
        store.forEach(Table.LEASE, leaseRows::put);
        AuthSnapshot auth = core.accessControl().users().snapshot();
        Map<String, List<?>> usersAndRoles = new TreeMap<>();
        try {
            for (String user : auth.userNames()) {
                usersAndRoles.put("user " + user, auth.rolesOf(user));
            }
            for (String role : auth.roleNames()) {
                usersAndRoles.put("role " + role, auth.permissionsOf(role));
            }
        } catch (AuthException e) {
            throw new AssertionError("state: a listed user or role does not exist", e);
        }
        Cluster.View cluster = core.replication().cluster().view();
        return new Rest(
                store.currentRevision(),
                store.compactedRevision(),
                Arrays.stream(core.leases().lessor().unsortedLeases())
                        .sorted()
                        .boxed()
                        .toList(),
                leaseRows,
                core.stateMachine().alarms().list(AlarmType.NONE).stream()
                        .sorted(Comparator.comparing(AlarmMember::getMemberID))
                        .toList(),
                auth.revision(),
                auth.isEnabled(),
                usersAndRoles,
                store.quotas().list(),
                cluster.members(),
                Set.copyOf(cluster.removed()));
    }

    /** Compares the keys of the leases, unless the member is still attaching them. */
    void compareLeases(Object member, Lessor lessor, long revision) {
        List<KeyValue> all = journal.keys(ALL, revision);
        for (long lease : lessor.unsortedLeases()) {
            List<ByteString> attached = lessor.attachedKeys(lease);
            if (attached == null) {
                return;
            }
            List<ByteString> expected = all.stream()
                    .filter(key -> key.lease() == lease)
                    .map(key -> Messages.bytes(key.key()))
                    .toList();
            same(member, "as the keys of lease " + lease, attached, expected);
            same(member, "as the number of keys of lease " + lease, lessor.keyCount(lease), expected.size());
            long bytes = lessor.listingBytes(lease, 1) - lessor.listingBytes(lease, 0);
            same(
                    member,
                    "as the size of the keys of lease " + lease,
                    bytes,
                    expected.stream().mapToLong(ByteString::size).sum());
            KeyRange bounds = lessor.keyBounds(lease);
            same(
                    member,
                    "as keys outside of " + bounds,
                    expected.stream()
                            .filter(key -> bounds != null && !bounds.contains(key))
                            .toList(),
                    List.of());
        }
    }

    /** Counts keys at recent revisions. The store keeps parts of each count for later ones. */
    void compareCounts(Object member, MvccStore store, Keys keys, SplittableRandom random) {
        long current = store.currentRevision();
        for (int i = 0; i < COUNTS; i++) {
            Request.Range range = random.nextBoolean() ? ALL : keys.anyRange(random);
            long revision = Math.max(Math.max(1, store.compactedRevision()), current - random.nextInt(1 + 8 * i));
            RangeRequest request = Messages.range(range)
                    .setRevision(revision)
                    .setCountOnly(true)
                    .build();
            try {
                same(
                        member,
                        "as the count of " + range + " at revision " + revision,
                        store.range(request).count(),
                        (long) journal.keys(range, revision).size());
            } catch (KvException e) {
                throw new AssertionError("state: " + member + " cannot count at revision " + revision, e);
            }
        }
    }

    /** Compares the keys, through ranges and through the index, and all of the history that is not compacted. */
    void compareKeys(Object member, MvccStore store, Keys keys, SplittableRandom random) {
        long current = store.currentRevision();
        long oldest = Math.max(1, store.compactedRevision());
        same(member, "as the number of keys", store.keys(), (long)
                journal.keys(ALL, current).size());
        for (long revision : new long[] {current, oldest, random.nextLong(oldest, current + 1)}) {
            same(member, "as the result of a read", journal.read(store, ALL, revision, 0) != null, true);
            for (int key = 0; key < keys.count(); key++) {
                journal.read(store, new Request.Range(keys.name(key)), revision, 0);
            }
        }
        List<String> history = new ArrayList<>();
        try {
            for (long next = oldest + 1; next <= current; ) {
                next = store.read(
                        next,
                        1 + random.nextInt(100),
                        Long.MAX_VALUE,
                        event -> history.add(event.revision().main()
                                + (event.delete() ? " deletes " : " puts ")
                                + event.key().toStringUtf8()));
            }
        } catch (KvException e) {
            throw new AssertionError("state: " + member + " cannot read its history", e);
        }
        List<String> expected = journal.events(ALL.key(), ALL.end(), oldest + 1, current).stream()
                .map(event -> event.revision() + (event.value() == null ? " deletes " : " puts ") + event.key())
                .toList();
        same(member, "as its history", history, expected);
        for (HashKv hash : store.compactionHashes()) {
            Compaction compaction = new Compaction(hash.hashRevision(), hash.compactRevision());
            same(
                    member,
                    "as the hash of " + compaction,
                    hash.hash(),
                    hashes.computeIfAbsent(compaction, first -> hash.hash()));
        }
    }

    /** Checks the tables of a store against each other, as {@code etcdutl} does. */
    static void inspect(Object member, StoreOptions copy) {
        StoreInspection.run(copy, new StoreInspection.Listener() {
            @Override
            public void problem(String what) {
                throw new AssertionError("state: the store of " + member + " is inconsistent: " + what);
            }

            @Override
            public void at(String table, long done, long all) {}
        });
    }

    /** Checks that a store at rest has removed what its compactions allow, so that no reader has left a hold. */
    void compareRecords(Object member, MvccStore store) {
        long compacted = Math.max(1, store.compactedRevision());
        // The deletions at the compacted revision itself stay.
        long expected = journal.keys(ALL, compacted).size()
                + journal.events(ALL.key(), ALL.end(), compacted, store.currentRevision()).stream()
                        .filter(event -> event.revision() > compacted || event.value() == null)
                        .count();
        AtomicLong records = new AtomicLong();
        store.export(new BucketVisitor() {
            private boolean revisions;

            @Override
            public void bucket(String name) {
                revisions = name.equals("key");
            }

            @Override
            public void pair(ByteString key, ByteString value) {
                records.addAndGet(revisions ? 1 : 0);
            }
        });
        same(member, "as the number of its revisions", records.get(), expected);
    }

    private static void same(Object member, String where, Object found, Object expected) {
        if (!found.equals(expected)) {
            throw new AssertionError("state: " + member + " has " + where + " " + found + " instead of " + expected);
        }
    }
}
