package dev.cairn.it.console;

import static dev.cairn.it.console.FaultyProxy.Fault.HOLD_RESPONSE;
import static dev.cairn.it.console.FaultyProxy.Fault.LOSE_REQUEST;
import static dev.cairn.it.console.FaultyProxy.Fault.LOSE_RESPONSE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A change does what its review said, and reports what it did, also when it is interrupted. */
class ConsoleChangesTest extends ProxiedConsole {
    private static final String WRITE = "request_put";

    private static Map<String, String> pairs(String prefix, int count) {
        Map<String, String> pairs = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            pairs.put(prefix + (1000 + i), "v" + i);
        }
        return pairs;
    }

    private Browser review(Map<String, String> pairs) throws IOException {
        Base64.Encoder base64 = Base64.getEncoder();
        List<Map<String, String>> entries = pairs.entrySet().stream()
                .map(pair -> Map.of(
                        "key", base64.encodeToString(pair.getKey().getBytes(UTF_8)),
                        "value", base64.encodeToString(pair.getValue().getBytes(UTF_8))))
                .toList();
        return review(new Gson().toJson(Map.of("kvs", entries)));
    }

    private Browser review(String json) throws IOException {
        Path file = Files.writeString(directory.resolve("import.json"), json);
        return open("#keys").click("Import").type("file", file.toString()).click("Review");
    }

    @Test
    void shouldStopAnImportAndContinueIt() throws IOException {
        proxy.inject(HOLD_RESPONSE, WRITE, 1);
        review(pairs("/stop/", 400)).click("Import").sees("50 of 400").click("Cancel");
        browser.sees("Outcome unknown", "50 keys written, 50 unknown, 300 not written")
                .picture("stopped");
        proxy.heal();
        assertThat(site.values("/stop/")).hasSize(100);

        browser.click("Import").sees("Imported 400 keys.");
        assertThat(site.values("/stop/")).hasSize(400);
    }

    @Test
    void shouldCountAnImportWhoseLoginEnds() throws IOException {
        review(pairs("/login/", 400)).sees("400 new");
        browser.evaluate("""
                (send => {
                    let writes = 0;
                    globalThis.fetch = (url, request) => request?.body?.includes('request_put') && ++writes > 2
                        ? Response.json({code: 16, message: 'etcdserver: invalid auth token'}, {status: 401})
                        : send(url, request);
                    return true;
                })(fetch)""");
        browser.click("Import").sees("Log in").confirm("Cancel");
        browser.sees("Partly done", "100 keys written, 300 not written");
        assertThat(site.values("/login/")).hasSize(100);
    }

    @Test
    void shouldShowTheChoiceAndKeepThePromiseOfAReview() throws IOException {
        Map<String, String> pairs = pairs("/promise/", 30);
        pairs.keySet().stream().limit(15).forEach(key -> site.put(key, "other"));
        site.put("/promise/1015", "v15");
        site.put("/promise/1016", "v16");
        review(pairs).sees("13 new, 15 different, 2 unchanged");
        assertThat(browser.evaluate(
                                "document.querySelector('[name=replace]').getBoundingClientRect().bottom < innerHeight")
                        .getAsBoolean())
                .isTrue();
        site.ctl("del /promise/1015");
        browser.click("Import").sees("Imported 14 keys, skipped 1 equal and 15 different.");
        assertThat(site.values("/promise/")).hasSize(30);
    }

    @Test
    void shouldRestoreTheValueThatWasDeletedLast() {
        site.put("/again/key", "older");
        site.ctl("del /again/key");
        open("#deleted?prefix=/again/").click("Restore").sees("gets its last value");
        site.put("/again/key", "newer");
        site.ctl("del /again/key");
        browser.confirm("Restore").sees("Restored 1 key");
        assertThat(site.values("/again/")).containsExactly("newer");
    }

    @Test
    void shouldKeepTheOtherValueAtHandAfterAConflict() {
        site.put("/merge", "base");
        open("#keys?key=/merge").click("Edit").edit("mine").click("Review").sees("+ mine");
        site.put("/merge", "theirs");
        browser.click("Save").sees("The key has changed").confirm("Cancel");
        browser.sees("Saving replaces it", "theirs")
                .edit("merged")
                .click("Review")
                .sees("- theirs")
                .click("Save")
                .sees("Saved as");
        assertThat(site.values("/merge")).containsExactly("merged");
    }

    @Test
    void shouldGrantTheWholeStoreOnlyOnRequest() {
        site.ctl("role add wide");
        open("#users?role=wide").click("Grant permission").click("Save").sees("Not done. Enter a key");
        browser.click("Every key of the store").click("Save").sees("all keys");
    }

    @Test
    void shouldAskBeforeAGrantTakesARightAway() {
        site.ctl("role add narrow");
        site.ctl("role grant-permission narrow --prefix read /n/");
        open("#users?role=narrow")
                .click("Grant permission")
                .type("key", "/n/")
                .click("READWRITE")
                .click("Save")
                .sees("Grant permission: done");
        open("#users?role=narrow")
                .click("Grant permission")
                .type("key", "/n/")
                .click("Save")
                .sees("replaces READWRITE");
        assertThat(site.ctl("role get narrow")).containsPattern("Write:\\s+\\[/n/");
        browser.click("Do it anyway").click("Save").sees("Grant permission: done");
        assertThat(site.ctl("role get narrow")).doesNotContainPattern("Write:\\s+\\[/n/");
    }

    @Test
    void shouldNameRefusedKeysAndCountOwnWritesAsWritten() throws IOException {
        Map<String, String> pairs = pairs("/quota/", 80);
        pairs.put("/quota/0-large", "x".repeat(1_700_000));
        open("#usage?prefix=/quota/")
                .click("New quota")
                .type("max_keys", "60" + Browser.ENTER)
                .sees("0 of 60");

        review(pairs)
                .click("Import")
                .sees("Partly done", "60 keys written, 21 not written", "/quota/0-large: etcdserver: request is too")
                .seesPattern("/quota/1060: .*quota");
        assertThat(site.values("/quota/")).hasSize(60);
        site.utl("quota set /quota/ --max-keys=100");
        browser.click("Import").sees("80 keys written, 1 not written");
        assertThat(site.values("/quota/")).hasSize(80);
    }

    @Test
    void shouldReviewLeasesAndEmptyValuesTruly() throws IOException {
        String lease = site.ctl("lease grant 900").split(" ")[1];
        site.ctl("put /review/leased old --lease=" + lease);
        review(Map.of("/review/leased", "new")).sees("1 key with a lease", "keeps its lease");
        assertThat(browser.text()).doesNotContain("do not expire");

        site.put("/review/empty", "");
        String exported = site.ctl("get /review/empty -w json");
        site.put("/review/empty", "full");
        review(exported).sees("0 new, 1 different, 0 unchanged", "left alone");
    }

    @Test
    void shouldFindOutWhatBecameOfAnUnansweredSave() {
        site.put("/save", "old");
        proxy.inject(LOSE_RESPONSE, WRITE, 0);
        open("#keys?key=/save").click("Edit").edit("new").click("Review").click("Save");
        browser.sees("Outcome unknown");
        proxy.heal();
        browser.click("Save").sees("Already saved", "version 2");

        proxy.inject(LOSE_REQUEST, WRITE, 0);
        browser.click("Edit").edit("newer").click("Review").click("Save").sees("Outcome unknown");
        proxy.heal();
        site.put("/save", "theirs");
        browser.click("Save").sees("An earlier attempt got no answer", "Stored, at revision");
        assertThat(site.values("/save")).containsExactly("theirs");
    }

    @Test
    void shouldSaveOnTopOnlyOfWhatItHasShown() throws IOException {
        site.put("/conflict", "replicas=1");
        open("#keys?key=/conflict").click("Edit").edit("replicas=2").click("Review");
        site.put("/conflict", "replicas=3");
        browser.click("Save")
                .sees("Not done", "Yours", "- replicas=3", "+ replicas=2")
                .picture("conflict");
        browser.click("Save");
        site.put("/conflict", "replicas=4");
        browser.click("Save mine on top of it").click("Save").sees("- replicas=4");
        assertThat(site.values("/conflict")).containsExactly("replicas=4");

        browser.click("Save mine on top of it").click("Save").sees("version 4");
        assertThat(site.values("/conflict")).containsExactly("replicas=2");
    }

    @Test
    void shouldNotTakeADoubleClickForAConfirmation() {
        site.put("/double", "old");
        open("#keys?key=/double").click("Edit").edit("new").click("Review").sees("+ new");
        assertThat(browser.evaluate("document.querySelector('dialog:last-of-type [type=submit]')"
                                + ".dispatchEvent(new MouseEvent('click', {detail: 2, cancelable: true}))")
                        .getAsBoolean())
                .as("the click has an effect")
                .isFalse();
        browser.click("Save").sees("Saved as revision");
    }

    @Test
    void shouldLeaveNoLeaseBehindAndKnowWhatAFullStoreDid() {
        site.put("/full", "old");
        String leases = site.ctl("lease list");
        open("#keys").click("New key").sees("Language").seesNo("not checked").type("key", "/full");
        browser.type("ttl", "900").click("Review").click("Create").sees("exists already");
        await().untilAsserted(() -> assertThat(site.ctl("lease list")).hasSameSizeAs(leases));

        open("#keys?key=/full").click("Edit").edit("new").click("Review");
        browser.evaluate("fetch('api/maintenance/alarm', {method: 'POST', body: JSON.stringify("
                + "{action: 'ACTIVATE', alarm: 'NOSPACE', memberID: '1'})}).then(response => response.ok)");
        try {
            browser.click("Save").sees("Not done. etcdserver: mvcc: database space exceeded");
        } finally {
            site.ctl("alarm disarm");
        }
    }

    @Test
    void shouldAskBeforeItDiscardsTypedText() {
        site.put("/typed", "old");
        open("#cluster")
                .click("Keys")
                .click("typed")
                .click("Edit")
                .sees("Language")
                .back();
        browser.seesNo("Language").click("typed").click("Edit").edit("much typing");
        browser.press(Browser.ESCAPE.repeat(4)).sees("Discard what you have typed?", "much typing");
        browser.click("Keep editing").back().sees("Finish or cancel this", "much typing");
        browser.click("Cancel").click("Discard").seesNo("much typing").sees("version 1");
    }

    @Test
    void shouldTakeKeysAsTyped() {
        String key = "/u/https%3A%2F%2Fx";
        open("#keys")
                .click("New key")
                .type("key", key)
                .edit("plain")
                .click("Review")
                .click("Create");
        browser.sees("version 1", "https%3A%2F%2Fx");
        assertThat(site.ctl("get --print-value-only " + key).strip()).isEqualTo("plain");
        browser.type("search", "%3A%2F" + Browser.ENTER).sees(key, "searched.").seesNo("Delete prefix");

        open("#keys")
                .click("New key")
                .type("key", "/u/%FF")
                .click("%XX is a byte")
                .edit("escaped");
        browser.type("ttl", "900")
                .click("Review")
                .sees("after 900 s")
                .click("Create")
                .sees("lease", "version 1");
        assertThat(site.values("/u/%FF")).containsExactly("escaped");
    }

    @Test
    void shouldCreateAndDeleteInTheOpenFolder() {
        pairs("/tree/a/", 250).forEach(site::put);
        site.put("/tree/b/kept", "1");
        open("#keys").click("Delete prefix").sees("Open the folder");
        browser.click("tree/").click("a/").sees("1199", "Open folder: /tree/a/");
        browser.pointAt("//button[span='a/']")
                .clickAt("//button[@title='New key in /tree/a/']")
                .sees("Language")
                .press("z");
        browser.click("Review").click("Create").sees("version 1");
        browser.clickAt("//a[@aria-current][span='z']");

        browser.click("Delete prefix").sees("Delete 251 keys").type("confirmation", "/tree/a/" + Browser.ENTER);
        browser.sees("Deleted 251 keys");
        assertThat(site.values("/tree/")).containsExactly("1");
    }

    @Test
    void shouldMentionAKeyThatWasDeletedTwice() {
        pairs("/twice/", 3).forEach(site::put);
        site.ctl("del --prefix /twice/");
        site.put("/twice/1001", "again");
        site.ctl("del /twice/1001");

        open("#deleted?prefix=/twice/").clickAt("//tbody/tr[2]//button").sees("Not included: 1 key");
        browser.click("Restore").sees("Restored 2 keys; skipped 1 that were written again");
    }

    @Test
    void shouldChangeAQuotaInPlace() {
        site.utl("quota set /limit/ --max-keys=5");
        open("#usage?prefix=/limit/")
                .click("New quota")
                .type("max_keys", "9" + Browser.ENTER)
                .sees("has a quota");
        browser.click("Cancel")
                .click("Discard")
                .clickAt("//tr[td='/limit/']//button")
                .sees("Change quota");
        assertThat(browser.evaluate("document.querySelectorAll('dialog [name=prefix]').length")
                        .getAsInt())
                .isZero();
        browser.type("max_keys", "6" + Browser.ENTER).sees("0 of 6").seesNo("0 of 5");

        browser.clickAt("//tr[td='/limit/']//button").sees("Change quota");
        site.utl("quota set /limit/ --max-keys=6 --max-bytes=9999");
        browser.click("Save")
                .sees("Not done", "max_bytes=9999")
                .click("Do it anyway")
                .click("Save")
                .sees("quota: done");
        open("#usage").click("New quota").type("max_keys", "1" + Browser.ENTER).sees("Not done", "the whole store");
    }
}
