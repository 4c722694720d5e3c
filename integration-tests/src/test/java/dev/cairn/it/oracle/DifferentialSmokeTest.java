package dev.cairn.it.oracle;

import dev.cairn.it.process.Programs;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One seed of {@link DifferentialTest} for the first tier. That class checks its coverage, so it runs as a whole. */
@Tag("smoke")
@Timeout(300)
class DifferentialSmokeTest {
    private static final long SEED = 1;

    @Test
    void shouldAnswerAsEtcdDoes(@TempDir Path directory) {
        DifferentialTest.compare(
                Programs.ours(), directory, SEED, false, DifferentialTest.CALLS, UnaryOperator.identity());
    }
}
