package dev.cairn.loops;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DelayedTasksTest {
    private long now;
    private final DelayedTasks tasks = new DelayedTasks(() -> now, Duration.ofNanos(10));
    private final List<String> run = new ArrayList<>();

    @Test
    void shouldRunDueTasksOnce() {
        DelayedTasks.Handle first = tasks.schedule(() -> run.add("first"));
        DelayedTasks.Handle second = tasks.schedule(() -> run.add("second"));
        tasks.schedule(() -> run.add("third"));
        assertThat(second.cancel()).isTrue();
        assertThat(tasks.doWork(9)).isZero();
        assertThat(tasks.doWork(10)).isEqualTo(2);
        assertThat(run).containsExactly("first", "third");
        assertThat(tasks.size()).isZero();
        assertThat(tasks.doWork(20)).isZero();
        assertThat(first.cancel()).isFalse();
    }

    @Test
    void shouldNotRunTasksEarlyThatWereAddedMeanwhile() {
        tasks.schedule(() -> tasks.schedule(() -> run.add("again")));
        now = 10;
        assertThat(tasks.doWork(now)).isEqualTo(1);
        assertThat(run).isEmpty();
        assertThat(tasks.size()).isEqualTo(1);
    }
}
