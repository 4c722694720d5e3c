package dev.cairn.it.console;

import static dev.cairn.it.console.FaultyProxy.Fault.LOSE_REQUEST;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The editor of values, with the libraries that the member serves. */
class ConsoleEditorTest extends ProxiedConsole {
    /** The broken text has its fault in line 2. */
    private record Sample(String language, String broken, String compact, String formatted) {}

    private static final List<Sample> SAMPLES = List.of(
            new Sample("JSON", "{\"a\":\n nope}", "{\"a\":1.10}", "{%0A  \"a\": 1.10%0A}"),
            new Sample(
                    "YAML",
                    "a: 1\na: 2",
                    "mode:    0755 # kept\nnone:\nlist:\n- 1.10\n---\nb:   yes\n",
                    "mode: 0755 # kept%0Anone:%0Alist:%0A  - 1.10%0A---%0Ab: yes%0A"),
            new Sample("TOML", "[a]\nb = nope", "[a]\nb=[1,2] # kept", "[a]%0Ab = [1, 2] # kept"),
            new Sample("XML", "<a>\n<b></a>", "<a><b>x</b></a>", "<a>%0A  <b>x</b>%0A</a>%0A"),
            new Sample("Properties", "a=1\nb=\\u12", "a = 1\n# kept", "a=1%0A# kept"));

    @Test
    void shouldRecognizeHighlightCheckAndFormatEachLanguage() throws IOException {
        open("#keys");
        for (Sample sample : SAMPLES) {
            String key = "/" + sample.language();
            site.put(key, sample.formatted());
            browser.click(sample.language())
                    .seesPattern(key + "\\s+Revision")
                    .clickAt("//pre//span[contains(@class, 'ace_')]");
            browser.click("Edit").edit(sample.broken()).sees("not valid " + sample.language() + ". Line 2");
            browser.picture("editor-" + sample.language());
            browser.edit(sample.compact())
                    .click("Format as " + sample.language())
                    .seesNo("not valid");
            browser.click("Review")
                    .sees("The values are the same")
                    .click("Save")
                    .sees("version 2");
            assertThat(site.values(key)).containsExactly(sample.formatted());
        }
    }

    @Test
    void shouldNotFormatWhatOnlyResemblesALanguage() {
        site.put("/other/chart.yaml", "image:  {{ image }}");
        open("#keys?key=/other/chart.yaml")
                .click("Edit")
                .click("Format as YAML")
                .sees("looks like a template");
        site.put("/other/redis.conf", "a=b%0Afoo bar%0A");
        open("#keys?key=/other/redis.conf").click("Edit").sees("Language").seesNo("Format");
        site.put("/other/app.env", "HOST=\"db\"%0APORT=5432%0A");
        open("#keys?key=/other/app.env")
                .click("Edit")
                .click("Format as Properties")
                .click("Review")
                .sees("The values are the same");
    }

    @Test
    void shouldLetAGuessedLanguageFollowTheText() {
        open("#keys")
                .click("New key")
                .type("key", "/guess")
                .edit("title = \"x\"")
                .sees("Format as Properties");
        browser.edit("title = \"x\"\n[server]\nport=80").click("Format as TOML").sees("port = 80");
        site.put("/other/log", "[2024-01-01] started");
        open("#keys?key=/other/log").click("Edit").click("Review").sees("The values are the same");
        assertThat(browser.text()).doesNotContain("not valid");
        site.put("/other/time.yaml", "at:   !!timestamp 2001-12-14t21:59:43.10-05:00");
        open("#keys?key=/other/time.yaml")
                .click("Edit")
                .click("Format as YAML")
                .click("Review")
                .sees("+ at: !!timestamp 2001-12-14t21:59:43.10-05:00");
    }

    @Test
    void shouldEditALargeBinaryValueInLines() {
        site.put("/binary", "%FF".repeat(1_000_000));
        open("#keys?key=/binary").click("Edit").clickAt("//div[contains(@class, 'ace_scroller')]");
        assertThat(browser.evaluate("ace.edit(document.querySelector('.editor')).session.getLine(0).length")
                        .getAsInt())
                .isBetween(48, 100);
    }

    @Test
    void shouldCheckLargeYamlAtTheReview() {
        String lines = IntStream.range(0, 30_000)
                .mapToObj(i -> "key" + i + ": value%0A")
                .collect(Collectors.joining());
        site.put("/other/large.yaml", lines + "key7: again%0A");
        open("#keys?key=/other/large.yaml").click("Edit").click("Review").sees("Line 30001: key7 is set twice");
    }

    @Test
    void shouldKeepTheBytesThatWereNotTouched() {
        site.put("/bytes", "%EF%BB%BFone%0D%0Atwo%0A%09%1B %0Dfour%0D%0A");
        open("#keys?key=/bytes").click("Edit").sees("Language").press(Browser.DOWN + "{\"" + Browser.ENTER);
        browser.click("Review").click("Save").sees("version 2");
        assertThat(site.values("/bytes")).containsExactly("%EF%BB%BFone%0D%0A{\"%0D%0Atwo%0A%09%1B %0Dfour%0D%0A");
    }

    @Test
    void shouldPutBackEachLineEndAtUndoAndTakeATab() {
        site.put("/joined", "a%0D%0Ab%0Ac%0Dd");
        String join = Browser.DOWN + Browser.HOME_KEY + Browser.BACKSPACE;
        open("#keys?key=/joined")
                .click("Edit")
                .sees("Language")
                .press(join.repeat(3))
                .sees("abcd");
        browser.pressWithControl('Z').pressWithControl('Z').pressWithControl('Z');
        browser.pressWithControl('A').press(Browser.RIGHT + Browser.TAB);
        browser.click("Review").click("Save").sees("version 2");
        assertThat(site.values("/joined")).containsExactly("a%0D%0Ab%0Ac%0Dd%09");
    }

    @Test
    void shouldConvertBetweenTextAndHex() {
        site.put("/hex", "%FFa");
        open("#keys?key=/hex").click("Edit").sees("ff 61").click("Hex").sees("not UTF-8", "ff 61");
        browser.edit("68 69").click("Hex").click("Review").click("Save").sees("version 2");
        assertThat(site.values("/hex")).containsExactly("hi");
    }

    @Test
    void shouldLoadTheEditorAtASecondAttempt() {
        site.put("/late", "{\"shown\": true}");
        proxy.inject(LOSE_REQUEST, "/lib/", 0);
        open("#keys?key=/late").sees("shown").click("Edit").sees("has not sent a part of the editor");
        proxy.heal();
        browser.click("Edit").sees("Format");
    }
}
