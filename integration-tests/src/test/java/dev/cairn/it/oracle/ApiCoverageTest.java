package dev.cairn.it.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.TestSources;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The coverage table has a row for each part of the API, and refers only to existing tests. */
@Tag("smoke")
class ApiCoverageTest {
    private static final int EXCUSED_MAX = 8;

    @Test
    void shouldHaveARowForEachRpcFieldAndError() throws IOException {
        assertThat(ApiCoverage.read().names()).isEqualTo(ApiCoverage.contract());
    }

    @Test
    void shouldNameTestsThatExist() throws IOException {
        List<String> tests = TestSources.all().stream()
                .map(source -> source.getFileName().toString().replace(".java", ""))
                .toList();
        assertThat(tests).containsAll(ApiCoverage.read().testByName().values());
    }

    @Test
    void shouldExcuseLittle() throws IOException {
        assertThat(ApiCoverage.read().reasonByName()).hasSizeLessThanOrEqualTo(EXCUSED_MAX);
    }
}
