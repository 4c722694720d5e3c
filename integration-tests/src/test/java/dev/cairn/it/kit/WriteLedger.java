package dev.cairn.it.kit;

import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The writes that were requested, and those that the server acknowledged. Thread-safe: every method holds the ledger's
 * monitor.
 *
 * <p>An effect is a change of one key as recorded in the history. Each effect is unique, because no value is written
 * twice and a deleted key is not reused. The store is correct if
 *
 * <ul>
 *   <li>every acknowledged write is in the history, at the acknowledged revision and with all its effects;
 *   <li>every effect in the history belongs to a write that was acknowledged, or whose response was lost;
 *   <li>each write is present completely or not at all, and only once.
 * </ul>
 */
public final class WriteLedger {
    /** A change of one key. */
    public record Effect(String key, String change) {
        public static Effect put(String key, String value) {
            return new Effect(key, "put " + value);
        }

        public static Effect delete(String key) {
            return new Effect(key, "delete");
        }
    }

    /** A request with all its changes, which have the same revision. */
    public static final class Write {
        private final List<Effect> effects;
        private long acknowledgedRevision;
        private boolean refused;

        Write(List<Effect> effects) {
            this.effects = List.copyOf(effects);
        }
    }

    private final List<Write> writes = new ArrayList<>();
    private int acknowledgedCount;

    /** Records a write before it is sent. */
    public synchronized Write send(List<Effect> effects) {
        Write write = new Write(effects);
        writes.add(write);
        return write;
    }

    public synchronized void acknowledge(Write write, long revision) {
        write.acknowledgedRevision = revision;
        acknowledgedCount++;
        notifyAll();
    }

    /** Records that the server rejected the write; it must not appear in the history. */
    public synchronized void refuse(Write write) {
        write.refused = true;
    }

    /** Adds the writes of another ledger as if none had been answered. */
    public synchronized void addUnanswered(WriteLedger other) {
        synchronized (other) {
            for (Write write : other.writes) {
                writes.add(new Write(write.effects));
            }
        }
    }

    public synchronized int acknowledged() {
        return acknowledgedCount;
    }

    /** Checks that the history is consistent in itself, and that it has exactly the writes of this ledger. */
    public void check(StoreHistory history) {
        history.check();
        verify(history.events());
        verifyNothingInvented(history);
    }

    /** Checks the complete history of the keys that were written. */
    public synchronized void verify(List<Event> history) {
        Map<Effect, Write> asked = new HashMap<>();
        for (Write write : writes) {
            for (Effect effect : write.effects) {
                asked.put(effect, write);
            }
        }
        Map<Write, Long> found = new HashMap<>();
        Map<Write, Set<Effect>> seen = new HashMap<>();
        long last = 0;
        for (Event event : history) {
            Effect effect = effect(event);
            long revision = event.getKv().getModRevision();
            if (revision < last) {
                throw new AssertionError("revision " + revision + " comes after " + last);
            }
            last = revision;
            Write write = asked.get(effect);
            if (write == null) {
                throw new AssertionError("nobody asked for " + effect + " at revision " + revision);
            }
            if (write.refused) {
                throw new AssertionError("refused, but there: " + effect + " at revision " + revision);
            }
            if (!seen.computeIfAbsent(write, key -> new HashSet<>()).add(effect)) {
                throw new AssertionError("twice in the history: " + effect + " at revision " + revision);
            }
            Long other = found.putIfAbsent(write, revision);
            if (other != null && other != revision) {
                throw new AssertionError("one write at two revisions, " + other + " and " + revision + ": " + effect);
            }
        }
        for (Write write : writes) {
            Long revision = found.get(write);
            if (revision != null && !seen.getOrDefault(write, Set.of()).equals(new HashSet<>(write.effects))) {
                throw new AssertionError(
                        "half a write at revision " + revision + ": " + seen.get(write) + " of " + write.effects);
            }
            if (write.acknowledgedRevision != 0) {
                if (revision == null) {
                    throw new AssertionError("acknowledged at revision " + write.acknowledgedRevision + " and lost: "
                            + write.effects + "; the history ends at " + last);
                }
                if (revision != write.acknowledgedRevision) {
                    throw new AssertionError("acknowledged at revision " + write.acknowledgedRevision + ", found at "
                            + revision + ": " + write.effects);
                }
            }
        }
    }

    /** Waits until this many writes have been acknowledged; returns false on a timeout. */
    public synchronized boolean awaitAcknowledged(int count, long limitMillis) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMillis);
        while (acknowledgedCount < count) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (left <= 0) {
                return false;
            }
            wait(left);
        }
        return true;
    }

    /**
     * Checks only that all data was written: every change was requested, has the acknowledged revision, and has the
     * correct version of its key.
     */
    public synchronized void verifyNothingInvented(StoreHistory history) {
        Map<Effect, Write> asked = new HashMap<>();
        for (Write write : writes) {
            write.effects.forEach(effect -> asked.put(effect, write));
        }
        history.events().forEach(event -> verifyWritten(asked, event));
        for (KeyValue keyValue : history.present()) {
            verifyWritten(asked, Event.newBuilder().setKv(keyValue).build());
        }
    }

    private static void verifyWritten(Map<Effect, Write> asked, Event event) {
        Write write = asked.get(effect(event));
        long revision = event.getKv().getModRevision();
        if (write == null || write.refused) {
            throw new AssertionError("nobody wrote " + event);
        }
        if (write.acknowledgedRevision != 0 && write.acknowledgedRevision != revision) {
            throw new AssertionError("acknowledged at revision " + write.acknowledgedRevision + ": " + event);
        }
        // Each key is put only once.
        boolean isPut = event.getType() == Event.EventType.PUT;
        if (isPut
                && (event.getKv().getCreateRevision() != revision
                        || event.getKv().getVersion() != 1)) {
            throw new AssertionError("not the version that was written: " + event);
        }
    }

    private static Effect effect(Event event) {
        String key = event.getKv().getKey().toStringUtf8();
        return event.getType() == Event.EventType.PUT
                ? Effect.put(key, event.getKv().getValue().toStringUtf8())
                : Effect.delete(key);
    }
}
