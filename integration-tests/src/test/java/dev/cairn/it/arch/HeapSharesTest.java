package dev.cairn.it.arch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Separate shares of the heap add up to more than a heap. So only {@code dev.cairn.memory} divides a server's heap. */
@Tag("smoke")
class HeapSharesTest {
    private static final Pattern SHARE = Pattern.compile("(?i)\\b(maxMemory|heap_?bytes)(\\(\\))?\\s*(/|\\*|>>) ");

    @Test
    void shouldDivideTheHeapOnlyInTheMemoryPlan() throws IOException {
        assertThat(sourcesWithShares("support")).containsExactlyInAnyOrder("MemoryPlan.java", "MemoryCap.java");
        for (String module : List.of("server", "mvcc", "lease", "watch", "auth", "raft", "wal", "peers", "bbolt")) {
            assertThat(sourcesWithShares(module))
                    .as("count the bytes in an account of MemoryUse")
                    .isEmpty();
        }
    }

    private static List<String> sourcesWithShares(String module) throws IOException {
        List<String> names = new ArrayList<>();
        Files.walkFileTree(Path.of("..", module), new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                boolean skipped = directory.endsWith("target") || directory.endsWith("test");
                return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                String name = file.getFileName().toString();
                if (name.endsWith(".java")
                        && SHARE.matcher(Files.readString(file)).find()) {
                    names.add(name);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return names;
    }
}
