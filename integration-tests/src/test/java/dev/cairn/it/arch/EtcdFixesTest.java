package dev.cairn.it.arch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.TestSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code etcd-fixes.tsv} has a row for each fault of safety, liveness or security that etcd has mended, with the tests
 * that cover it here, or the reason why it cannot occur. A dash stands for an empty cell.
 */
@Tag("smoke")
class EtcdFixesTest {
    private static final String NONE = "-";
    private static final String REFERENCE = "((etcd|raft)#\\d+|CVE-\\d{4}-\\d+|GHSA(-\\w{4}){3})";
    private static final Pattern METHOD = Pattern.compile("(?:void|>) (\\w+)\\(");

    @Test
    void shouldGiveATestOrAReasonForEachFix() throws IOException {
        List<List<String>> rows = rows();
        assertThat(rows).isNotEmpty().allSatisfy(row -> {
            assertThat(row).hasSize(4).noneMatch(String::isBlank);
            assertThat(row.get(0)).matches("Go dependencies|" + REFERENCE + "( " + REFERENCE + ")*");
            assertThat(row.get(1)).isNotEqualTo(NONE);
            assertThat(row.subList(2, 4)).anyMatch(cell -> !cell.equals(NONE));
        });
        assertThat(words(rows, 0)).doesNotHaveDuplicates();
    }

    @Test
    void shouldNameTestsThatExist() throws IOException {
        Set<String> missing = new HashSet<>(words(rows(), 2));
        missing.remove(NONE);
        for (Path source : TestSources.all()) {
            String name = source.getFileName().toString().replace(".java", "");
            METHOD.matcher(Files.readString(source))
                    .results()
                    .forEach(method -> missing.remove(name + "." + method.group(1)));
        }
        assertThat(missing).isEmpty();
    }

    private static List<String> words(List<List<String>> rows, int column) {
        return rows.stream()
                .flatMap(row -> List.of(row.get(column).split(" ", -1)).stream())
                .toList();
    }

    private static List<List<String>> rows() throws IOException {
        List<String> lines = Files.readAllLines(Programs.repository().resolve("integration-tests/etcd-fixes.tsv"));
        assertThat(lines).startsWith("reference\tfault\ttest\treason");
        return lines.stream().skip(1).map(line -> List.of(line.split("\t", -1))).toList();
    }
}
