package dev.cairn.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class OutOfMemoryTest {
    @Test
    void shouldFindTheErrorAmongCauses() {
        List<Throwable> reported = new ArrayList<>();
        OutOfMemory.handleWith(reported::add);
        OutOfMemoryError error = new OutOfMemoryError();
        Exception cycle = new Exception();
        cycle.initCause(new Exception(cycle));

        OutOfMemory.check(null);
        OutOfMemory.check(cycle);
        OutOfMemory.check(new CompletionException(new IllegalStateException(error)));

        assertThat(reported).containsExactly(error);
    }
}
