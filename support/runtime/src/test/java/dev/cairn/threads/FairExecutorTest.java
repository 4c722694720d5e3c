package dev.cairn.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class FairExecutorTest {
    @Test
    void shouldRunTheTaskOfAQuietClientSecondAlthoughAnotherHasFilledTheQueue() {
        List<Runnable> pool = new ArrayList<>();
        List<String> done = new ArrayList<>();
        FairExecutor fair = new FairExecutor(pool::add);
        for (int i = 0; i < FairExecutor.OVERLOAD_TASKS; i++) {
            fair.of("busy").execute(() -> done.add("busy"));
        }
        assertThatThrownBy(() -> fair.of("busy").execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        fair.of("quiet").execute(() -> done.add("quiet"));

        pool.forEach(Runnable::run);
        assertThat(done).startsWith("busy", "quiet", "busy").hasSize(FairExecutor.OVERLOAD_TASKS + 1);
    }
}
