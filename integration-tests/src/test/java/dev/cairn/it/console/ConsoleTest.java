package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every part of the console in Chromium, on a million keys, with TLS, users and an audit file. {@code
 * -Dcairn.console.plain} adds a run without those three.
 */
@ParameterizedClass
@MethodSource("securityModes")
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

    static List<Boolean> securityModes() {
        return Boolean.getBoolean("cairn.console.plain") ? List.of(false, true) : List.of(true);
    }

    @BeforeAll
    static void startBrowser() throws IOException {
        browser = new Browser(Files.createDirectory(directory.resolve("downloads")));
    }

    @BeforeParameterizedClassInvocation
    static void startSite(boolean secured) throws IOException {
        site = new Site(Files.createDirectory(directory.resolve("site-" + secured)), secured);
        site.putMany();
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
        open("#keys").sees("many/");
        long bytes = browser.evaluate(
                        "performance.getEntries().reduce((sum, each) => sum + (each.transferSize ?? 0), 0)")
                .getAsLong();
        System.out.println("first view: " + bytes + " bytes, "
                + browser.evaluate("performance.getEntriesByName('keys-shown')[0].startTime") + " ms");
        assertThat(bytes).isBetween(1L, 300_000L);

        browser.seesPattern("many/\\s+1,000,0\\d\\d keys")
                .click("many/")
                .sees("1000199")
                .click("More")
                .sees("1000399");
        browser.type("search", "v999999").click("in values too").click("Show").searchesUntil("/many/1999999");
        site.put("user:ada:mail", "ada@example.org");
        open("#keys?prefix=user:&separator=:")
                .sees("ada:")
                .click("ada:")
                .sees("mail")
                .press(Browser.DOWN + Browser.ENTER)
                .sees("ada@example.org");
    }

    /** A browser aborts its requests when the network of its machine changes, for example for a VPN. */
    @Test
    void shouldOfferAWayOnIfAScriptDoesNotArrive() {
        try {
            browser.block("*/keys.js");
            open("#keys").sees("reload the page");
        } finally {
            browser.block();
        }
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
        site.put("/registry/crd", "{\"metadata\":{\"managedFields\":[{\"manager\":\"kubectl\"}],\"name\":\"a\"}}");
        assertThat(open("#keys?key=/registry/crd")
                        .sees("managedFields", "\"name\"")
                        .text())
                .doesNotContain("kubectl");
        browser.clickAt("//pre//summary").sees("kubectl");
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
                .click("Review")
                .sees("The values are the same")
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
        browser.click("Delete").confirm("Delete").sees("does not exist");
        open("#audit").type("key", "/history/" + Browser.ENTER).sees("delete /history/limits");
        browser.type("user", "nobody" + Browser.ENTER).sees("No calls");
        open("#keys?key=/history/limits")
                .seesPattern("deleted\\s+20[-0-9: ]+UTC\\S*\\s+" + (secured ? "root" : "–") + "\\s+Txn");
        browser.clickAt("//tr[td[normalize-space()='" + first + "']]//button")
                .click("Restore")
                .confirm("Restore")
                .sees("version 1");
        assertThat(site.values("/history/")).containsExactly("cpu=2%0Amemory=4Gi%0Areplicas=3");
    }

    @Test
    void shouldWarnOfBrokenJson() throws IOException {
        open("#keys?key=/edit/a")
                .click("New key")
                .type("key", "/edit/a")
                .edit("é 1")
                .click("Review")
                .click("Create")
                .sees("version 1")
                .click("Edit")
                .edit("{\"a\":1,}")
                .click("Review")
                .sees("not valid JSON", "- é 1")
                .click("Save")
                .picture("edit");
        assertThat(site.values("/edit/")).containsExactly("é 1");
        browser.click("Save it anyway").click("Save").sees("version 2");
        assertThat(site.values("/edit/")).containsExactly("{\"a\":1,}");
    }

    @Test
    void shouldRestoreADeletedPrefixButNotItsLocks() throws IOException {
        for (int i = 0; i < 300; i++) {
            site.put("/gone/" + i, "value " + i);
        }
        site.ctl("del /gone/7");
        List<String> before = site.values("/gone/");
        String lease = site.ctl("lease grant 900").split(" ")[1];
        site.ctl("put /gone/lock held --lease=" + lease);
        site.ctl("del --prefix /gone/");

        open("#deleted?prefix=/gone/").sees("301 deleted keys", "and 297 more").picture("deleted");
        site.put("/gone/0", "newer");
        browser.click("Restore")
                .confirm("Restore")
                .sees("Restored 298 keys; skipped 1 that had a lease and 1 that exist again", "2 deleted keys");
        assertThat(site.values("/gone/"))
                .startsWith("newer")
                .containsAll(before.subList(1, 299))
                .hasSize(299);
        site.ctl("lease revoke " + lease);
    }

    @Test
    void shouldExportDeleteAndImportAPrefix() throws IOException {
        String prefix = "/many/1500";
        List<String> before = site.values(prefix);
        Path file = open("#keys")
                .type("prefix", prefix)
                .click("Export prefix")
                .click("Export")
                .downloaded("keys-*.json", directory.resolve("export.json"));

        browser.click("Delete prefix").sees("Delete 1,000 keys", prefix + "009").picture("delete");
        browser.type("confirmation", "yes" + Browser.ENTER).sees("does not match");
        site.put(prefix + "x", "new");
        browser.type("confirmation", prefix + Browser.ENTER)
                .sees("Not done. Keys have changed")
                .click("Cancel");
        browser.click("Delete prefix")
                .type("confirmation", prefix + Browser.ENTER)
                .sees("Deleted 1,001 keys");
        review(file).sees("1,000 new, 0 different").click("Import").sees("Imported 1,000 keys");
        assertThat(site.values(prefix)).isEqualTo(before);

        Path ofEtcdctl = Files.writeString(
                directory.resolve("etcdctl.json"),
                "\uFEFF" + site.ctl("get --prefix -w json " + prefix + "00"),
                StandardCharsets.UTF_8);
        Path other = Files.writeString(directory.resolve("other.json"), "{\"kvs\":[{\"key\":\"a b\"}]}");
        review(other).sees("other.json is not", "entry 1").click("Cancel");
        site.put(prefix + "000", "changed");
        review(ofEtcdctl)
                .sees("0 new, 1 different, 9 unchanged", "- changed", "+ v500000")
                .picture("import");
        browser.click("Import").sees("Imported 0 keys, skipped 9 equal and 1 different");
        review(ofEtcdctl).clickAt("//input[@name='replace']").click("Import").sees("Imported 1 key, skipped 9");

        Path keysOnly = Files.writeString(
                directory.resolve("keys.json"), site.ctl("get --prefix --keys-only --limit=3 -w json " + prefix));
        review(keysOnly)
                .sees("--keys-only", "3 of 1,000 keys")
                .click("Import it anyway")
                .click("Import")
                .sees("Imported 0 keys, skipped 3");
        assertThat(site.values(prefix)).isEqualTo(before);
    }

    private static Browser review(Path file) {
        return browser.click("Import").type("file", file.toString()).click("Review");
    }

    @Test
    void shouldFollowChangesAndLeases() throws IOException {
        open("").click("Watch").sees("Watch").clickAt("//button[.='Watch']").sees("Watching");
        String lease = site.ctl("lease grant 600").split(" ")[1].replaceFirst("^0+", "");
        site.ctl("put /live/worker-1 ready --lease=" + lease);
        site.put("/live/token", "hidden");
        browser.sees("2 events", "/live/worker-1", "ready").picture("watch");
        assertThat(browser.text()).doesNotContain("hidden");

        browser.click("Leases")
                .seesPattern("/live/worker-1\\s+5\\d\\d s\\s+600 s")
                .picture("leases");
        browser.type("search", "nothing" + Browser.ENTER).sees("No leases");
        browser.type("search", lease + Browser.ENTER).sees("1 lease");
        browser.type("search", "worker" + Browser.ENTER)
                .click(lease)
                .click("Revoke")
                .sees("This deletes 1 key")
                .type("confirmation", "revoke" + Browser.ENTER)
                .sees("ended");
        open("#keys?key=/live/worker-1").sees("deleted", "LeaseRevoke");
    }

    @Test
    void shouldCompactAndDefragment() {
        long revision = site.put("/cluster", "1");
        open("#cluster")
                .sees("leader", "no alarms")
                // On a busy machine, slowness is a true finding.
                .seesPattern("Healthy|Warning\\s+[^\\n]*(slow|processor time)")
                .click("Compact")
                .sees("the newest is " + revision)
                .type("revision", Long.toString(revision))
                .type("confirmation", "compact" + Browser.ENTER)
                .sees(String.format(Locale.ROOT, "compacted at %,d", revision));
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
                .confirm("Remove")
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
            open("#usage?prefix=/app/")
                    .click("New quota")
                    .type("max_keys", "7" + Browser.ENTER)
                    .sees("1 of 7");
            logIn(browser.click("Log out"), "ada", "pass")
                    .sees("You may read", "1 of 7")
                    .picture("tenant");
            assertThat(browser.textOf("nav")).contains("Keys", "Leases").doesNotContain("Audit", "Users", "Clients");
            assertThat(browser.click("Keys").click("color").sees("green").text())
                    .doesNotContain("Edit", "Import", "denied");
            open("#users").sees("The view Users needs the role root");
            for (String view : List.of("#audit", "#leases", "#deleted", "#cluster")) {
                assertThat(open(view).sees("As of").text()).doesNotContain("denied", "Compact");
            }
            for (String view : List.of(
                    "#keys?key=/many/1000000",
                    "#usage?prefix=/",
                    "#deleted?prefix=/",
                    "#leases?prefix=/",
                    "#watch?prefix=/")) {
                assertThat(open(view).sees("permission denied").text()).doesNotContain("v0", "1,000,000");
            }
            logIn(browser.click("Log out"), "root", "secret").sees("root at");
            open("#usage").click("Remove").confirm("Remove").sees("No quotas");
        }
    }
}
