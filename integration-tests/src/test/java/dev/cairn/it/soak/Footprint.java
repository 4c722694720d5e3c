package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.LiveHeap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The memory, threads and descriptors of a process over time. Confined to one thread. */
final class Footprint {
    /** With fewer samples, a trend cannot be told from the warm-up. */
    private static final int SAMPLES_MIN = 12;

    /** Each with the growth that counts as noise, besides a fifth of the earlier value. */
    private enum Figure {
        LIVE_HEAP_MIB(16),
        ANONYMOUS_MEMORY_MIB(32),
        THREADS(4),
        DESCRIPTORS(8);

        private final long slack;

        Figure(long slack) {
            this.slack = slack;
        }
    }

    private final long pid;
    private final Map<Figure, List<Long>> samples = new TreeMap<>();

    Footprint(long pid) {
        this.pid = pid;
    }

    /** Makes the process collect its garbage first; otherwise the figures would show when it last did. */
    void sample() throws IOException {
        Path proc = Path.of("/proc", Long.toString(pid));
        add(Figure.LIVE_HEAP_MIB, LiveHeap.of(pid).bytes() >> 20);
        String status = Files.readString(proc.resolve("status"));
        add(Figure.ANONYMOUS_MEMORY_MIB, number(status, "RssAnon:") >> 10);
        add(Figure.THREADS, number(status, "Threads:"));
        try (Stream<Path> descriptors = Files.list(proc.resolve("fd"))) {
            add(Figure.DESCRIPTORS, descriptors.count());
        }
    }

    private void add(Figure figure, long value) {
        samples.computeIfAbsent(figure, key -> new ArrayList<>()).add(value);
    }

    private static long number(String text, String label) {
        Matcher found = Pattern.compile("(?m)^" + label + "\\s+(\\d+)").matcher(text);
        assertThat(found.find()).as("%s in %s", label, text).isTrue();
        return Long.parseLong(found.group(1));
    }

    /** Compares the last third of the samples with the middle one. The first is the warm-up. */
    void checkFlat() {
        samples.forEach((figure, values) -> {
            int third = values.size() / 3;
            if (values.size() >= SAMPLES_MIN) {
                long earlier = median(values.subList(third, 2 * third));
                assertThat(median(values.subList(2 * third, values.size())))
                        .as("%s: %s", figure, values)
                        .isLessThanOrEqualTo(earlier + earlier / 5 + figure.slack);
            }
        });
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    @Override
    public String toString() {
        return samples.toString();
    }
}
