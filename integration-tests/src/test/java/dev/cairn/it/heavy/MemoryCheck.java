package dev.cairn.it.heavy;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.process.LiveHeap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Compares the accounts and the live heap of a process with their idle values. Confined to one thread. */
final class MemoryCheck {
    /**
     * What the heap may grow by outside the accounts: 4 MiB for the store's history of users and roles, which has a
     * fixed size, and 4 MiB for Netty's pools, the peer port and classes that are loaded later. The calls of one stage
     * hold twice as much if each keeps one long value.
     */
    private static final long SLACK_BYTES = 8 << 20;

    /** Work that is in progress changes the accounts between their reading and the collection, but not for long. */
    private static final int ATTEMPTS = 3;

    private static final String HEAP_PAGE = "/debug/pprof/heap?gc=1";

    /**
     * The account of requests includes the longest head that each open connection has received. This query makes that
     * the request for the metrics, whether or not the client has replaced its connection since it read the heap.
     */
    private static final String PADDING = "?" + "x".repeat(HEAP_PAGE.length());

    private static final List<String> OF_CALLS = List.of("requests", "responses", "watchers", "events", "compacted");
    private static final Pattern ACCOUNT = Pattern.compile("cairn_memory_used_bytes\\{account=\"(\\w+)\"} (\\S+)");

    private final String name;
    private final UnaryOperator<String> pages;
    private final String metricsPath;
    private final Map<String, Long> idle;
    private final LiveHeap idleHeap;

    /** Takes the present state as idle. {@code pages} returns the page at a path of the process. */
    MemoryCheck(String name, UnaryOperator<String> pages, String metricsPath) {
        this.name = name;
        this.pages = pages;
        this.metricsPath = metricsPath;
        idleHeap = liveHeap();
        // A head is counted after it is passed on, so the first response may not include it yet.
        var _ = accounts();
        idle = accounts();
        assertThat(idle).as("accounts of %s", name).isNotEmpty();
    }

    private Map<String, Long> accounts() {
        Map<String, Long> accounts = new TreeMap<>();
        ACCOUNT.matcher(pages.apply(metricsPath + PADDING))
                .results()
                .forEach(match -> accounts.put(match.group(1), (long) Double.parseDouble(match.group(2))));
        return accounts;
    }

    /** The page is the histogram of jcmd, without the start of a JVM for each reading. */
    private LiveHeap liveHeap() {
        return new LiveHeap(pages.apply(HEAP_PAGE));
    }

    private static long sum(Map<String, Long> accounts) {
        return accounts.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Fails if the heap has grown by more than the accounts and the slack. Returns the figures. */
    String checkHeap(String moment) {
        for (int attempt = 1; ; attempt++) {
            long before = sum(accounts());
            LiveHeap heap = liveHeap();
            Map<String, Long> after = accounts();
            long accounted = Math.max(before, sum(after));
            long excess = heap.bytes() - idleHeap.bytes() - (accounted - sum(idle));
            String figures = "%s %s: heap %d KiB, accounts %d KiB, excess %d KiB"
                    .formatted(name, moment, heap.bytes() >> 10, accounted >> 10, excess >> 10);
            if (excess <= SLACK_BYTES) {
                return figures;
            }
            if (attempt == ATTEMPTS) {
                throw new AssertionError(
                        figures + " " + after + "\n" + largest(heap) + "\nidle:\n" + largest(idleHeap));
            }
        }
    }

    private static String largest(LiveHeap heap) {
        return heap.histogram().lines().skip(2).limit(8).collect(joining("\n"));
    }

    /** Waits until the accounts of calls are idle. */
    void awaitCallsReleased(Duration limit) {
        await(name + " releases the calls")
                .atMost(limit)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> {
                    Map<String, Long> now = accounts();
                    assertThat(OF_CALLS.stream()
                                    .filter(account -> !Objects.equals(now.get(account), idle.get(account))))
                            .as("accounts that are not idle, in %s", now)
                            .isEmpty();
                });
    }

    /** Waits until the account of connections is idle. It may be lower, because idle clients close connections too. */
    void awaitConnectionsReleased(Duration limit) {
        await(name + " releases the connections")
                .atMost(limit)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(accounts().getOrDefault("connections", 0L))
                        .isBetween(0L, idle.getOrDefault("connections", 0L)));
    }
}
