package dev.cairn.it.life;

import static java.util.Comparator.comparingLong;

import dev.cairn.it.life.Observation.Acknowledged;
import dev.cairn.it.life.Observation.Call;
import dev.cairn.it.life.Observation.Event;
import dev.cairn.it.life.Observation.LockHold;
import dev.cairn.it.life.Observation.Read;
import dev.cairn.it.life.Observation.Restore;
import dev.cairn.it.life.Observation.Slots;
import dev.cairn.it.life.Observation.Stored;
import dev.cairn.it.life.Observation.Unknown;
import dev.cairn.it.life.Observation.View;
import dev.cairn.it.life.Observation.WatchBegan;
import dev.cairn.it.life.Observation.WatchEnded;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the promises that the histories of one life break. Confined to one thread.
 *
 * <p>No witness sees every revision, because a restore discards the last ones. So the checker collects each write that
 * anybody has seen. Their revisions order them, and each observation must agree with that order, so linearizability
 * needs no search.
 *
 * <p>A restore of the point P begins a new branch at least a billion revisions above P. The writes between P and that
 * bound are undone.
 */
final class Checker {
    private static final long RESTORE_BUMP = 1_000_000_000;

    private final Transcript script;
    private final List<Transcript> clients;
    private final List<String> violations = new ArrayList<>();

    /** All writes that took effect, including the undone ones, by revision. */
    private final NavigableMap<Long, Write> applied = new TreeMap<>();

    /** The lowest possible revision of each restored branch. */
    private final NavigableSet<Long> branches = new TreeSet<>();

    private Checker(Transcript script, List<Transcript> clients) {
        this.script = script;
        this.clients = clients;
        script.all(Restore.class).forEach(restore -> branches.add(restore.point() + RESTORE_BUMP));
    }

    static List<String> violations(Transcript script, List<Transcript> clients) {
        return new Checker(script, clients).check();
    }

    private List<String> check() {
        clients.forEach(this::checkAllWorkWasDone);
        if (!violations.isEmpty()) {
            return violations;
        }
        collectWrites();
        checkStore();
        checkRealTimeOrder();
        checkLock();
        NavigableMap<Long, List<Write>> slots = slotsByRevision();
        for (Transcript client : clients) {
            checkSlots(client, slots);
            checkCacheConverges(client);
            checkWatch(client);
        }
        return violations;
    }

    private void checkAllWorkWasDone(Transcript client) {
        Stream.of(Acknowledged.class, Read.class, Event.class, View.class, LockHold.class)
                .filter(kind -> client.all(kind).isEmpty())
                .forEach(kind -> report(client.name() + " has recorded no " + kind.getSimpleName()));
    }

    private void collectWrites() {
        Set<String> permitted = new HashSet<>();
        ofClients(Acknowledged.class).forEach(call -> permitted.add(call.write().id()));
        ofClients(Unknown.class).forEach(call -> permitted.add(call.id()));
        Map<String, Write> byId = new HashMap<>();
        Stream.concat(ofClients(Observation.class), script.observations().stream())
                .flatMap(observation -> observation.writes().stream())
                .distinct()
                .forEach(write -> {
                    if (!permitted.contains(write.id())) {
                        report(write + " took effect, but was refused or never sent");
                    }
                    Write sameId = byId.putIfAbsent(write.id(), write);
                    if (sameId != null) {
                        report("one write took effect twice: " + sameId + " and " + write);
                    }
                    Write sameRevision = applied.putIfAbsent(write.revision(), write);
                    if (sameRevision != null) {
                        report("two writes have one revision: " + sameRevision + " and " + write);
                    }
                });
    }

    private void checkStore() {
        Set<Write> stored = new HashSet<>();
        script.all(Stored.class).forEach(listing -> stored.addAll(listing.writes()));
        for (Write write : applied.values()) {
            if (isUndone(write) == stored.contains(write)) {
                report(write + (isUndone(write) ? " has survived the restore of an earlier point" : " is lost"));
            }
        }
        for (long branch : branches) {
            if (applied.subMap(branch - RESTORE_BUMP + 1, branch).isEmpty()) {
                report("the restore of revision " + (branch - RESTORE_BUMP) + " had no write to undo");
            }
        }
    }

    private boolean isUndone(Write write) {
        Long next = branches.higher(write.revision());
        return next != null && write.revision() > next - RESTORE_BUMP;
    }

    private void checkRealTimeOrder() {
        NavigableMap<Long, Long> highestByEnd = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));
        ofClients(Call.class)
                .sorted(comparingLong(Call::end))
                .forEachOrdered(call -> highestByEnd.put(
                        call.end(),
                        Math.max(call.revision(), highestByEnd.lastEntry().getValue())));
        ofClients(Call.class).forEach(call -> {
            long known = highestByEnd.lowerEntry(call.begin()).getValue();
            if (call.revision() < (call instanceof Read ? known : known + 1)) {
                report(call + " is stale: an earlier call had returned revision " + known);
            }
        });
    }

    private void checkLock() {
        List<LockHold> holds =
                ofClients(LockHold.class).sorted(comparingLong(LockHold::begin)).toList();
        for (int i = 1; i < holds.size(); i++) {
            LockHold earlier = holds.get(i - 1);
            LockHold later = holds.get(i);
            if (later.begin() <= earlier.end()) {
                report("the lock had two holders: " + earlier + " and " + later);
            }
            if (later.fencingToken() <= earlier.fencingToken()) {
                report("the fencing token did not grow: " + earlier + " and " + later);
            }
        }
    }

    /** Replays the writes. The result has an entry for each revision at which the slots change. */
    private NavigableMap<Long, List<Write>> slotsByRevision() {
        NavigableMap<Long, List<Write>> states = new TreeMap<>(Map.of(0L, List.of()));
        NavigableSet<Long> changes = new TreeSet<>(branches);
        changes.addAll(applied.keySet());
        for (long revision : changes) {
            long previous = branches.contains(revision) ? revision - RESTORE_BUMP : revision;
            Map<Integer, Write> slots = new TreeMap<>();
            states.floorEntry(previous).getValue().forEach(each -> slots.put(Write.filledSlot(each.id()), each));
            Write write = applied.get(revision);
            if (write != null) {
                slots.put(Write.filledSlot(write.id()), write);
                slots.remove(Write.emptiedSlot(write.id()));
            }
            states.put(revision, List.copyOf(slots.values()));
        }
        return states;
    }

    private void checkSlots(Transcript client, NavigableMap<Long, List<Write>> slots) {
        for (Slots seen : client.all(Slots.class)) {
            List<Write> expected = slots.floorEntry(seen.revision()).getValue();
            if (!seen.writes().equals(expected)) {
                report(client.name() + " saw " + seen + ", but that revision has " + expected);
            }
        }
    }

    private void checkCacheConverges(Transcript client) {
        long revision = 0;
        for (View view : client.all(View.class)) {
            if (view.revision() < revision) {
                report("the cache of " + client.name() + " went back from revision " + revision + " to " + view);
            }
            revision = view.revision();
        }
        if (revision < applied.lastKey()) {
            report("the cache of " + client.name() + " has stopped at revision " + revision);
        }
    }

    /** A watch delivers each write of its branch once, in order. Each restore, and nothing else, ends it. */
    private void checkWatch(Transcript client) {
        String watch = "the watch of " + client.name();
        long position = 0;
        int ends = 0;
        for (Observation observation : client.observations()) {
            if (observation instanceof WatchBegan began) {
                position = began.afterRevision();
                if (restoresUpTo(position) != ends) {
                    report(watch + " began again at revision " + position + ", without a restore");
                }
            } else if (observation instanceof Event event) {
                Write write = event.write();
                if (restoresUpTo(write.revision()) != restoresUpTo(position)) {
                    report(watch + " went on to " + write + " without reporting the restore");
                } else if (write.revision() <= position) {
                    report(watch + " repeated " + write);
                } else if (!applied.subMap(position + 1, write.revision()).isEmpty()) {
                    report(watch + " missed " + applied.higherEntry(position).getValue());
                }
                position = Math.max(position, write.revision());
            } else if (observation instanceof WatchEnded ended) {
                ends++;
                if (!ended.reason().equals("COMPACTED")) {
                    report(watch + " ended as " + ended.reason() + " after revision " + position);
                }
            }
        }
        if (position < applied.lastKey()) {
            report(watch + " has stopped at revision " + position);
        }
    }

    private int restoresUpTo(long revision) {
        return branches.headSet(revision, true).size();
    }

    private <T extends Observation> Stream<T> ofClients(Class<T> kind) {
        return clients.stream().flatMap(client -> client.all(kind).stream());
    }

    private void report(String violation) {
        violations.add(violation);
    }
}
