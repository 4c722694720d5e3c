package dev.cairn.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The objects that remain in another JVM after a full garbage collection. Linux only. */
public record LiveHeap(String histogram) {
    public static LiveHeap of(long pid) throws IOException {
        Path jcmd = Path.of("/proc", Long.toString(pid), "exe").toRealPath().resolveSibling("jcmd");
        List<String> command = List.of(jcmd.toString(), Long.toString(pid), "GC.class_histogram");
        return new LiveHeap(Command.run(command, Duration.ofSeconds(90)).success());
    }

    public long bytes() {
        return number("^Total +\\d+ +(\\d+)");
    }

    /** Fails if the class has no instance. A message class always has its default instance. */
    public long instances(Class<?> type) {
        return number(": +(\\d+) +\\d+ +" + Pattern.quote(type.getName()) + "$");
    }

    private long number(String pattern) {
        Matcher found = Pattern.compile(pattern, Pattern.MULTILINE).matcher(histogram);
        assertThat(found.find()).as("%s in %s", pattern, histogram).isTrue();
        return Long.parseLong(found.group(1));
    }
}
