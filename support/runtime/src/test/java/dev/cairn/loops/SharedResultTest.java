package dev.cairn.loops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class SharedResultTest {
    private final List<CompletableFuture<String>> started = new ArrayList<>();
    private long nanos;
    private final SharedResult<String> shared = new SharedResult<>(this::start, took -> 10 * took, () -> nanos);

    private CompletableFuture<String> start() {
        CompletableFuture<String> work = new CompletableFuture<>();
        started.add(work);
        return work;
    }

    @Test
    void shouldWorkOnceUntilThePauseHasEnded() {
        CompletionStage<String> first = shared.get();
        nanos = 5;
        assertThat(shared.get()).isNotDone();
        started.get(0).complete("one");
        nanos = 54;
        assertThat(first).isCompletedWithValue("one");
        assertThat(shared.get()).isCompletedWithValue("one");
        nanos = 55;
        assertThat(shared.get()).isNotDone();
        assertThat(started).hasSize(2);
    }

    @Test
    void shouldGiveTheSubstituteForWorkThatHangsOrFails() {
        Duration limit = Duration.ofMillis(10);
        assertThat(shared.getOr(limit, () -> "old").join()).isEqualTo("old");
        nanos = limit.toNanos();
        assertThat(shared.getOr(limit, () -> "old")).isCompletedWithValue("old");
        started.get(0).completeExceptionally(new IOException());
        assertThat(shared.getOr(limit, () -> "old")).isCompletedWithValue("old");
        assertThat(started).hasSize(1);
    }
}
