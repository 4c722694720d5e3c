package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** What the clients have seen, until it is checked against the history. Thread-safe. */
final class Observations {
    private final Queue<Consumer<KeyVersions>> claims = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> findings = new ConcurrentLinkedQueue<>();
    private final Map<String, AtomicLong> counts = new ConcurrentHashMap<>();
    private final AtomicLong returned = new AtomicLong();
    private volatile boolean expectsNoSpace;

    /** Sets whether the test has raised the alarm NOSPACE. */
    void expectNoSpace(boolean expects) {
        expectsNoSpace = expects;
    }

    boolean expectsNoSpace() {
        return expectsNoSpace;
    }

    /** Makes a linearizable call, and checks that its revision respects the order in time. */
    <R> R ordered(Supplier<R> call, ToLongFunction<R> revisionOf) {
        long least = returned.get();
        R response = call.get();
        long revision = revisionOf.applyAsLong(response);
        assertThat(revision)
                .as("the revision of a call that began after another had returned")
                .isGreaterThanOrEqualTo(least);
        returned.accumulateAndGet(revision, Math::max);
        return response;
    }

    /** The highest revision of a call that has returned. */
    long returned() {
        return returned.get();
    }

    /** Records a check to make when the history has the revisions that it needs. */
    void claim(Consumer<KeyVersions> check) {
        claims.add(check);
    }

    void found(Throwable finding) {
        findings.add(finding);
    }

    void count(String what) {
        counts.computeIfAbsent(what, key -> new AtomicLong()).incrementAndGet();
    }

    Map<String, AtomicLong> counts() {
        return new TreeMap<>(counts);
    }

    void checkFindings() {
        Throwable first = findings.peek();
        if (first != null) {
            throw new AssertionError(first.getMessage(), first);
        }
    }

    void checkClaims(KeyVersions history) {
        for (Consumer<KeyVersions> claim = claims.poll(); claim != null; claim = claims.poll()) {
            claim.accept(history);
        }
    }
}
