package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Every part of the console in Chromium, on a million keys: once plain, once with TLS, users and an audit file. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Timeout(180)
class ConsoleTest {
    @TempDir
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static Site site;

    private static Browser browser;

    private final boolean secured;

    ConsoleTest(boolean secured) {
        this.secured = secured;
    }

    @BeforeAll
    static void startBrowser() throws IOException {
        browser = new Browser(Files.createDirectory(directory.resolve("downloads")));
    }

    @BeforeParameterizedClassInvocation
    static void startSite(boolean secured) throws IOException {
        site = new Site(Files.createDirectory(directory.resolve("site-" + secured)), secured);
        if (secured) {
            logIn(open(""), "root", "wrong").sees("authentication failed");
            logIn(browser, "root", "secret").sees("root at");
        }
    }

    @AfterParameterizedClassInvocation
    static void stopSite() {
        site.close();
    }

    @AfterAll
    static void stopBrowser() {
        if (browser != null) {
            browser.close();
        }
    }

    @AfterEach
    void assertNoErrors() {
        assertThat(browser.errors()).isEmpty();
    }

    private static Browser open(String fragment) {
        return browser.open(site.url + fragment);
    }

    private static Browser logIn(Browser page, String name, String password) {
        return page.type("name", name).type("password", password + Browser.ENTER);
    }

    @Test
    void shouldBrowseAndSearchAMillionKeys() {
        open("").sees("many/");
        long bytes = browser.evaluate(
                        "performance.getEntries().reduce((sum, each) => sum + (each.transferSize ?? 0), 0)")
                .getAsLong();
        System.out.println("first view: " + bytes + " bytes, "
                + browser.evaluate("performance.getEntriesByName('keys-shown')[0].startTime") + " ms");
        assertThat(bytes).isBetween(1L, 300_000L);

        browser.click("many/").sees("1000199").click("More").sees("1000399");
        browser.type("search", "v999999").click("in values too").click("Show").sees("/many/1999999");
        site.put("user:ada:mail", "ada@example.org");
        open("#keys?prefix=user:&separator=:")
                .sees("ada:")
                .clickAt("//summary")
                .sees("mail")
                .press(Browser.TAB + Browser.ENTER)
                .sees("ada@example.org");
    }

    @Test
    void shouldShowValuesInTheirForms() throws IOException {
        String json = "{\"id\":12345678901234567890,\"tags\":[]}";
        site.put("/config/shop", json);
        site.put("/config/password", "hunter2");
        site.put("/registry/pods/shop/web-0", Site.pod());

        open("#keys?key=/config/shop")
                .sees("\"id\": 12345678901234567890,")
                .click("Hex")
                .sees("7b 22 69 64")
                .click("Text")
                .sees(json)
                .click("Copy")
                .sees("Copied");
        assertThat(browser.clipboard()).isEqualTo(json);
        assertThat(browser.click("Download").downloaded("shop", directory.resolve("value")))
                .hasContent(json);
        assertThat(browser.click("password").sees("Reveal").text()).doesNotContain("hunter2");
        browser.click("Reveal").sees("hunter2");
        open("#keys?key=/registry/pods/shop/web-0")
                .sees(
                        "\"kind\": \"Pod\"",
                        "\"app\": \"web\"",
                        "\"image\": \"nginx:1.29\"",
                        "\"nodeName\": \"node-7\"",
                        "When")
                .picture("keys");
    }

    @Test
    void shouldKeepHostileTextAsText() {
        String markup = "<img src=x onerror=alert(1)>";
        site.put("/odd/" + markup, markup + "%1B%E2%80%AEtxt.exe");
        site.put("/odd/%E2%80%AE%0A#&?", "line%0D%0A");
        site.put("/odd/%FF%00", "k8s%00%FF%FE");

        open("#keys?prefix=/odd/").click(markup).sees(markup + "U+001BU+202Etxt.exe");
        assertThat(browser.evaluate("document.querySelectorAll('main img').length")
                        .getAsInt())
                .isZero();
        browser.click("%FF%00")
                .sees("6b 38 73 00 ff fe")
                .click("%E2%80%AE%0A#&?")
                .sees("lineU+000D")
                .click("Edit")
                .click("Save")
                .sees("version 2");
        assertThat(site.values("/odd/%E2")).containsExactly("line%0D%0A");
    }

    @Test
    void shouldTraceCompareAndRestoreADeletedKey() throws IOException {
        long first = site.put("/history/limits", "cpu=2%0Amemory=4Gi%0Areplicas=3");
        site.put("/history/limits", "cpu=2%0Amemory=8Gi%0Areplicas=3");

        open("#keys?key=/history/limits")
                .click("Compare")
                .sees("- memory=4Gi", "+ memory=8Gi")
                .picture("history");
        browser.click("Delete").click("Delete").sees("does not exist");
        open("#audit").sees("delete /history/limits");
        open("#keys?key=/history/limits")
                .seesPattern("deleted\\s+20[-0-9: ]+\\s+" + (secured ? "root" : "–") + "\\s+Txn");
        browser.clickAt("//tr[td[normalize-space()='" + first + "']]//button")
                .click("Restore")
                .click("Restore")
                .sees("version 1");
        assertThat(site.values("/history/")).containsExactly("cpu=2%0Amemory=4Gi%0Areplicas=3");
    }

    @Test
    void shouldEditOnlyWhatIsUnchanged() {
        open("#keys?key=/edit/a")
                .click("New key")
                .type("key", "/edit/a")
                .type("value", "é 1")
                .click("Create")
                .sees("version 1")
                .click("Edit")
                .type("value", "mine");
        assertThat(site.values("/edit/")).containsExactly("é 1");
        site.put("/edit/a", "theirs");

        browser.click("Save").sees("has changed").press(Browser.ESCAPE);
        assertThat(site.values("/edit/")).containsExactly("theirs");
        open("#keys?key=/edit/a")
                .click("Edit")
                .type("value", "mine")
                .click("Save")
                .sees("version 3");
        assertThat(site.values("/edit/")).containsExactly("mine");
    }

    @Test
    void shouldExportDeleteAndImportAPrefix() throws IOException {
        String prefix = "/many/1500";
        List<String> before = site.values(prefix);
        Path file = open("#keys?prefix=" + prefix)
                .click("Export prefix")
                .downloaded("keys-*.json", directory.resolve("export.json"));

        browser.click("Delete prefix").sees("Delete 1,000 keys", prefix + "009").picture("delete");
        browser.type("confirmation", "yes" + Browser.ENTER).sees("does not match");
        site.put(prefix + "x", "new");
        browser.type("confirmation", prefix + Browser.ENTER)
                .sees("Nothing was deleted")
                .click("Cancel");
        browser.click("Delete prefix")
                .type("confirmation", prefix + Browser.ENTER)
                .sees("Deleted 1,001 keys");
        browser.click("Import").type("file", file.toString()).click("Import").sees("Imported 1,000 keys");
        assertThat(site.values(prefix)).isEqualTo(before);

        Path ofEtcdctl = Files.writeString(
                directory.resolve("etcdctl.json"),
                "\uFEFF" + site.ctl("get --prefix -w json " + prefix + "00"),
                StandardCharsets.UTF_16LE);
        Path other = Files.writeString(directory.resolve("other.json"), "{\"kvs\":[{\"key\":\"a b\"}]}");
        browser.click("Import").type("file", other.toString()).click("Import").sees("other.json is not", "entry 1");
        browser.type("file", ofEtcdctl.toString()).click("Import").sees("skipped 10");
    }

    @Test
    void shouldFollowChangesAndLeases() throws IOException {
        open("").click("Watch").sees("Watch").clickAt("//button[.='Watch']").sees("Watching");
        String lease = site.ctl("lease grant 600").split(" ")[1].replaceFirst("^0+", "");
        site.ctl("put /live/worker-1 ready --lease=" + lease);
        site.put("/live/token", "hidden");
        browser.sees("2 events", "/live/worker-1", "ready").picture("watch");
        assertThat(browser.text()).doesNotContain("hidden");

        browser.click("Leases").seesPattern("5\\d\\d s\\s+600 s").click(lease).sees("Keys: 1", "/live/worker-1");
        site.ctl("lease revoke " + lease);
        browser.sees("ended").click("/live/worker-1").sees("deleted", secured ? "LeaseRevoke" : "–");
    }

    @Test
    void shouldPlotCompactAndDefragment() {
        long revision = site.put("/cluster", "1");
        open("#cluster")
                .sees("leader", "no alarms", "Mean latency")
                .click("Compact")
                .type("confirmation", "compact" + Browser.ENTER)
                .sees("compacted at " + revision);
        browser.click("Defragment")
                .sees("to confirm")
                .type(
                        "confirmation",
                        browser.evaluate("document.querySelector('dialog .data').textContent")
                                        .getAsString()
                                + Browser.ENTER)
                .sees("Defragment: done");
    }

    @Test
    void shouldAccountAndLimit() throws IOException {
        site.put("/team/a", "1");
        open("#usage")
                .seesPattern("/many/\\s+1,000,000\\s+19.9 MB")
                .click("New quota")
                .type("prefix", "/team/")
                .type("max_keys", "1" + Browser.ENTER)
                .sees("Change", "Total")
                .picture("usage");
        assertThatThrownBy(() -> site.put("/team/b", "2")).hasMessageContaining("RESOURCE_EXHAUSTED");

        browser.click("Remove")
                .click("Remove")
                .sees("No quotas")
                .click("Audit")
                .sees("QuotaSet", "max_keys=1")
                .picture("audit");
        site.put("/team/b", "2");
    }

    @Test
    void shouldGiveAUserOnlyTheRightsOfTheirRoles() throws IOException {
        site.put("/app/color", "green");
        open("#users")
                .click("New role")
                .type("name", "reader" + Browser.ENTER)
                .click("reader")
                .click("Grant permission")
                .type("key", "/app/" + Browser.ENTER)
                .sees("prefix /app/");
        logIn(browser.click("New user"), "ada", "pass")
                .click("ada")
                .click("Grant role")
                .click("Save")
                .sees("Revoke role")
                .picture("users");
        assertThat(site.ctl("user get ada")).contains("reader");

        if (secured) {
            logIn(browser.click("Log out"), "ada", "pass")
                    .sees("permission denied")
                    .click("Keys")
                    .click("/app/")
                    .click("color")
                    .sees("green");
            browser.click("Edit").click("Save").sees("permission denied");
            for (String view :
                    List.of("#keys?search=1000000&key=/many/1000000", "#usage", "#audit", "#watch?prefix=")) {
                assertThat(open(view).sees("permission denied").text()).doesNotContain("/many/");
            }
            logIn(browser.click("Log out"), "root", "secret").sees("root at");
        }
    }
}
