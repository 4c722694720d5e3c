package dev.cairn.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetiredFileTest {
    private static final long PIECE = 1L << 20;
    private static final long BYTES = 2 * PIECE + 1;

    @TempDir
    Path directory;

    private Path file;

    @BeforeEach
    void fill() throws IOException {
        file = directory.resolve("file");
        Files.write(file, new byte[(int) BYTES]);
    }

    @Test
    void shouldFreeItsSpaceInSteps() throws IOException {
        List<Long> sizes = new ArrayList<>();
        RetiredFile.open(file).release(() -> sizes.add(size(file)));
        assertThat(sizes).containsExactly(PIECE + 1, 1L);
    }

    @Test
    void shouldDelete() throws IOException {
        try (FileChannel reader = FileChannel.open(file)) {
            assertThat(RetiredFile.deleteIfExists(file)).isTrue();
            assertThat(file).doesNotExist();
            await().until(reader::size, size -> size == 1);
        }
        assertThat(RetiredFile.deleteIfExists(file)).isFalse();
    }

    @Test
    void shouldRejectAFileThatIsNotDeleted() throws IOException {
        try (RetiredFile retired = RetiredFile.open(file)) {
            assertThatThrownBy(retired::giveBack).isInstanceOf(IllegalStateException.class);
        }
        assertThat(file).hasSize(BYTES);
    }

    @Test
    void shouldKeepAFileWithAnotherLink() throws IOException {
        Path other = Files.createLink(directory.resolve("other"), file);
        try (RetiredFile retired = RetiredFile.open(file)) {
            Files.delete(file);
            retired.release(() -> {});
        }
        assertThat(other).hasSize(BYTES);
    }

    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
