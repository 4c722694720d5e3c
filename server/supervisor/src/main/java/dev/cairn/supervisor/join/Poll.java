package dev.cairn.supervisor.join;

import dev.cairn.supervisor.protocol.Presence;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Asks peers for their {@link Presence}, each at most once, and collects the answers. Confined to one thread; the
 * answers may arrive on any.
 */
public final class Poll {
    private final PresenceRound.Transport transport;
    private final Set<String> asked;
    private final Map<String, Presence> answers = new ConcurrentHashMap<>();
    private final AtomicInteger inFlight = new AtomicInteger();

    /** @param ownUrls the URLs that are never asked */
    public Poll(PresenceRound.Transport transport, Collection<String> ownUrls) {
        this.transport = transport;
        asked = new HashSet<>(ownUrls);
    }

    /** Asks at those of these URLs that have not been asked, and returns whether there were any. */
    public boolean ask(Collection<String> urls) {
        int before = asked.size();
        for (String url : urls) {
            if (asked.add(url)) {
                ask(url);
            }
        }
        return asked.size() > before;
    }

    private void ask(String url) {
        inFlight.incrementAndGet();
        transport.presenceAt(url, presence -> {
            if (presence != null) {
                answers.put(url, presence);
            }
            inFlight.decrementAndGet();
        });
    }

    /** Whether every question has been answered or has timed out. */
    public boolean isComplete() {
        return inFlight.get() == 0;
    }

    /** The answers by the URL that was asked, including those of members that do not have this URL. */
    public Map<String, Presence> answers() {
        return Map.copyOf(answers);
    }
}
