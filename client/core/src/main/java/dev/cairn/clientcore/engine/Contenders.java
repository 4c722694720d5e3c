package dev.cairn.clientcore.engine;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits how many contenders of one connection queue in the store for one name. Each contender in the store has a lease
 * and a watch, and reads the whole queue. Further contenders wait here, in order, and cost the member nothing. Their
 * number is bounded by the open calls. Confined to the client thread.
 */
public final class Contenders {
    private static final int ADMITTED_MAX = 128;

    public interface Contender {
        /** Takes the last place in the store's queue. */
        void queue();
    }

    private record OfName(Set<Contender> admitted, Set<Contender> waiting) {}

    private final Map<String, OfName> byName = new HashMap<>();
    private final ClientThread thread;

    Contenders(ClientThread thread) {
        this.thread = thread;
    }

    /** Returns whether the contender may queue now. Otherwise it is {@linkplain Contender#queue told} later. */
    public boolean add(String name, Contender contender) {
        admitWaiting(name);
        OfName all = byName.computeIfAbsent(name, absent -> new OfName(new HashSet<>(), new LinkedHashSet<>()));
        boolean admitted = all.admitted.size() < ADMITTED_MAX;
        (admitted ? all.admitted : all.waiting).add(contender);
        return admitted;
    }

    public void remove(String name, Contender contender) {
        OfName all = byName.get(name);
        if (all == null) {
            return;
        }
        all.admitted.remove(contender);
        all.waiting.remove(contender);
        if (!all.waiting.isEmpty()) {
            // The next contenders are admitted in a new task, because the current task may go on to abort them all.
            thread.execute(() -> admitWaiting(name));
        } else if (all.admitted.isEmpty()) {
            byName.remove(name);
        }
    }

    private void admitWaiting(String name) {
        OfName all = byName.get(name);
        while (all != null && !all.waiting.isEmpty() && all.admitted.size() < ADMITTED_MAX) {
            Contender next = all.waiting.iterator().next();
            all.waiting.remove(next);
            all.admitted.add(next);
            next.queue();
        }
    }
}
