package dev.cairn.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Resolves peer URLs to machines. A name may be stale for a while, for some of the machines that ask or for all. */
final class Names {
    private record Stale(
            String url,
            Predicate<SimMember> askers,
            @Nullable SimMember target,
            long until) {}

    private final SimScheduler scheduler;
    private final List<SimMember> machines = new ArrayList<>();
    private final List<Stale> stale = new ArrayList<>();

    Names(SimScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** The first machine with a URL keeps it. */
    void register(SimMember machine) {
        machines.add(machine);
    }

    /** The machine that has this URL; null if there is none. */
    @Nullable
    SimMember owner(String url) {
        return machines.stream()
                .filter(machine -> machine.url().equals(url))
                .findFirst()
                .orElse(null);
    }

    /** The machine that the asker reaches at this URL now; null if the URL leads nowhere. */
    @Nullable
    SimMember resolve(SimMember asker, String url) {
        stale.removeIf(name -> name.until() <= scheduler.now());
        for (Stale name : stale) {
            if (name.url().equals(url) && name.askers().test(asker)) {
                return name.target();
            }
        }
        return owner(url);
    }

    /** @param target null for nowhere */
    void mislead(String url, Predicate<SimMember> askers, @Nullable SimMember target, long nanos) {
        stale.add(new Stale(url, askers, target, scheduler.now() + nanos));
    }

    void healAll() {
        stale.clear();
    }
}
