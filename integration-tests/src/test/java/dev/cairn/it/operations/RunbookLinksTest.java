package dev.cairn.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.member.stop.Runbook;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Goal: the server knows every runbook, and every alert names one. {@code DocumentLinksTest} checks the links. */
@Tag("smoke")
class RunbookLinksTest {
    @Test
    void shouldHaveAConstantForEachSection() throws IOException {
        assertThat(Arrays.stream(Runbook.values()).map(Runbook::anchor))
                .containsExactlyInAnyOrderElementsOf(
                        RunbookPage.read("docs/operate/runbooks.md").sections().keySet());
    }

    @Test
    void shouldNameARunbookInEachAlert() throws IOException {
        String rules = Files.readString(Programs.repository().resolve("deploy/prometheus/etcd-rules.yml"));
        assertThat(Pattern.compile("- alert: ").splitAsStream(rules).skip(1))
                .isNotEmpty()
                .allSatisfy(rule -> assertThat(rule).containsPattern("runbook: '?docs/operate/runbooks\\.md#[a-z{]"));
    }
}
