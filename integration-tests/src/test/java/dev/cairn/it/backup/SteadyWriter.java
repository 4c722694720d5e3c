package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A client that writes one new key after the other to whichever member answers, through all disasters. Its writes are
 * in order, so a revision that does not rise shows a repeated one, or two clusters that serve. Thread-safe.
 */
final class SteadyWriter implements AutoCloseable {
    static final String PREFIX = "key/";

    private final List<StubClient> members;
    private final NavigableMap<Long, String> acknowledged = new ConcurrentSkipListMap<>();
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private int attempts;

    SteadyWriter(List<String> targets) {
        members = targets.stream()
                .map(target -> StubClient.of(target).withDeadline(Duration.ofSeconds(1)))
                .toList();
        var _ = thread.scheduleWithFixedDelay(this::write, 0, 100, TimeUnit.MILLISECONDS);
    }

    private void write() {
        String key = PREFIX + attempts;
        StubClient member = members.get(attempts++ % members.size());
        try {
            long revision = member.put(key, key);
            if (revision <= revision()) {
                faults.add(key + " got revision " + revision + " after " + revision());
            }
            acknowledged.put(revision, key);
        } catch (StatusRuntimeException _) {
            member.connection().resetConnectBackoff();
        }
    }

    /** That of the last acknowledged write. */
    long revision() {
        return acknowledged.isEmpty() ? 0 : acknowledged.lastKey();
    }

    /** Waits for another acknowledged write, and returns its revision. */
    long awaitWrite() {
        long before = revision();
        long after = ProcessCluster.poll("a write").until(this::revision, now -> now > before || !faults.isEmpty());
        assertThat(faults).isEmpty();
        return after;
    }

    /** The keys that were acknowledged at revisions from {@code first} to {@code last}. */
    List<String> keys(long first, long last) {
        return List.copyOf(acknowledged.subMap(first, true, last, true).values());
    }

    @Override
    public void close() {
        thread.close();
        members.forEach(StubClient::close);
    }
}
