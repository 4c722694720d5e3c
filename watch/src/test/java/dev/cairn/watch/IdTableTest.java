package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class IdTableTest {
    private final IdTable<Long> table = new IdTable<>(Long::longValue);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldAgreeWithASortedSet(long seed) {
        Random random = new Random(seed);
        TreeSet<Long> model = new TreeSet<>();
        for (int step = 0; step < 12_000; step++) {
            // The sum wraps around, so the ids include the lowest and the highest.
            long id = (random.nextBoolean() ? 0 : Long.MAX_VALUE) + random.nextInt(400) - 200;
            boolean grows = (step / 2000) % 2 == 0;
            assertThat(table.hasId(id)).isEqualTo(model.contains(id));
            if (random.nextInt(20) < (grows ? 18 : 1)) {
                assertThat(table.add(id)).isEqualTo(model.add(id));
            } else {
                assertThat(table.removeId(id)).isEqualTo(model.remove(id) ? id : null);
            }
            assertThat(table.size()).isEqualTo(model.size());
            assertThat(new ArrayList<>(table)).as("step %d", step).isEqualTo(new ArrayList<>(model));
        }
    }

    @Test
    void shouldRemoveManyElementsFromTheFront() {
        LongStream.range(0, 200_000).forEach(table::add);
        for (long id = 0; id < 199_999; id++) {
            assertThat(table.removeId(id)).isEqualTo(id);
        }
        assertThat(new ArrayList<>(table)).isEqualTo(List.of(199_999L));
    }

    @Test
    void shouldBeUsableAfterItIsCleared() {
        LongStream.range(0, 1000).forEach(table::add);
        table.clear();
        assertThat(table.isEmpty()).isTrue();
        assertThat(table.iterator().hasNext()).isFalse();
        assertThat(table.add(500L)).isTrue();
        assertThat(new ArrayList<>(table)).isEqualTo(List.of(500L));
    }
}
