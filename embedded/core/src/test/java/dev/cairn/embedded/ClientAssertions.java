package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Assertions about the client in the process. */
final class ClientAssertions {
    private ClientAssertions() {}

    static void assertFails(EtcdException.Reason reason, org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        e -> assertThat(e.reason()).as(e.getMessage()).isEqualTo(reason));
    }

    /** Waits for the lock without a thread, and releases it at once. The result is its fencing token. */
    static CompletableFuture<Long> passThrough(EtcdClient client, String name, Duration wait) {
        return client.async().withLock(name, wait, lock -> CompletableFuture.completedFuture(lock.fencingToken()));
    }

    static CompletableFuture<Long> passThrough(EtcdClient client, String name) {
        return passThrough(client, name, Duration.ofDays(1));
    }

    static void awaitCount(EtcdClient client, String prefix, long count) throws InterruptedException {
        try (Watch<Page> pages = client.observe(Query.prefix(prefix))) {
            while (pages.take().count() != count) {
                // The next change may bring it.
            }
        }
    }
}
