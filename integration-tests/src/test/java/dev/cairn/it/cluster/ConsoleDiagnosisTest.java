package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.console.Browser;
import dev.cairn.it.kit.ProcessCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The faults of {@link DiagnosisTest} in a browser: the console's start page names all that the doctor finds. */
@Tag("long")
@Tag("faults")
class ConsoleDiagnosisTest extends DiagnosisTest {
    private static final Pattern FINDING = Pattern.compile("(?m)^[A-Z]+: (.*) \\[[a-z-]+]$");

    private final Browser browser;

    ConsoleDiagnosisTest(@TempDir Path downloads) {
        browser = new Browser(downloads);
    }

    @AfterEach
    void closeBrowser() {
        browser.close();
    }

    @Override
    void afterFinding(ProcessCluster cluster) {
        if (!cluster.member(0).isRunning()) {
            return;
        }
        browser.open(cluster.member(0).clientUrl() + "/console/");
        soon(() -> {
            String findings = Etcdutl.ours(
                            "doctor", "--endpoints=" + cluster.member(0).target())
                    .out();
            List<String> summaries = FINDING.matcher(findings)
                    .results()
                    .map(line -> withoutNumbers(line.group(1)))
                    .toList();
            assertThat(summaries).as(findings).isNotEmpty();
            assertThat(withoutNumbers(browser.text())).contains(summaries);
        });
    }

    /** Keeps those in names. */
    private static String withoutNumbers(String text) {
        return text.replaceAll("\\b[\\d.,]+\\b", "N");
    }
}
