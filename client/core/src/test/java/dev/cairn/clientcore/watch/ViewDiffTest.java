package dev.cairn.clientcore.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyValue;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ViewDiffTest {
    /** The reader skips views, and some views come without their events, as after a compaction. */
    @Test
    void shouldLeadFromEachReportedViewToTheNext() {
        Random random = new Random(1);
        ViewDiff diff = new ViewDiff();
        TreeMap<String, KeyValue> store = new TreeMap<>();
        Map<String, KeyValue> copy = new HashMap<>();
        for (int revision = 2; revision < 1000; revision++) {
            String key = "k" + random.nextInt(6);
            KeyValue written =
                    random.nextBoolean() ? new KeyValue(key, ByteBuffer.allocate(0), 2, revision, 1, 0) : null;
            store.compute(key, (same, old) -> written);
            KeyCache.View view = new KeyCache.View(revision, new TreeMap<>(store));
            diff.note(
                    view,
                    random.nextInt(10) == 0
                            ? List.of()
                            : List.of(new Event(key, revision, view.get(key), Optional.empty())));
            if (random.nextInt(4) == 0) {
                for (Event event : diff.take(view).map(KeyCache.Update::events).orElse(List.of())) {
                    assertThat(event.previous())
                            .isEqualTo(Optional.ofNullable(copy.get(event.key())))
                            .isNotEqualTo(event.current());
                    copy.compute(event.key(), (same, old) -> event.current().orElse(null));
                }
                assertThat(copy).isEqualTo(store);
            }
        }
    }
}
