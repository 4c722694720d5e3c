package dev.cairn.it.console;

import static dev.cairn.it.console.FaultyProxy.Fault.HOLD_RESPONSE;
import static dev.cairn.it.console.FaultyProxy.Fault.LOSE_RESPONSE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A view is current, or says that it is not. */
class ConsoleViewsTest extends ProxiedConsole {
    @Test
    void shouldLoadByItselfAfterAnOutage() throws IOException {
        site.put("/outage/first", "1");
        open("#cluster").sees("Members");
        proxy.disconnect();
        browser.sees("Not current. This member does not answer.").picture("stale");
        browser.click("Keys").sees("This member does not answer.").seesNo("Members");
        proxy.heal();
        browser.sees("outage/").seesNo("does not answer");

        proxy.inject(LOSE_RESPONSE, "auth/user/list", 0);
        browser.click("Users").sees("status 502");
        proxy.heal();
        browser.sees("New user").seesNo("502");
    }

    @Test
    void shouldFollowAKeyOrSayThatItDoesNot() {
        site.put("/follow", "first");
        open("#keys?prefix=/follow&key=/follow").sees("first").click("Hex").press(Browser.TAB);
        site.put("/follow", "2");
        browser.sees("version 2", "000000  32");
        assertThat(browser.focused()).as("the focus after a new drawing").isEqualTo("000000 32 2");

        browser.evaluate("getSelection().selectAllChildren(document.querySelector('pre'))");
        site.put("/follow", "3");
        browser.sees("paused while text is selected", "version 2").evaluate("getSelection().empty()");
        browser.sees("version 3");

        proxy.inject(HOLD_RESPONSE, "kv/range", 0);
        browser.sees("Not current. The member is slow");
        proxy.heal();
        browser.seesNo("Not current");
    }

    @Test
    void shouldContinueAWatchWithoutAGap() throws IOException {
        open("#watch?prefix=/watched/").sees("Watching; 0 events");
        site.put("/watched/before", "1");
        browser.sees("Watching; 1 event");
        proxy.disconnect();
        site.put("/watched/during", "2");
        browser.sees("Not current");
        proxy.heal();
        browser.sees("Watching; 2 events", "/watched/during");

        proxy.disconnect();
        site.put("/watched/lost", "3");
        site.ctl("compact " + site.put("/elsewhere", "4"));
        proxy.heal();
        browser.sees("Changes are missing");
    }

    @Test
    void shouldShowTheHolderOfALockAndTheOrderOfItsWaiters() throws IOException {
        // The order of the leases is not that of the keys.
        List<String> leases = List.of(grant(), grant(), grant());
        for (int i : List.of(1, 2, 0)) {
            site.ctl("put /locks/report/" + leases.get(i) + " worker-" + i + " --lease=" + leases.get(i));
        }
        open("#locks")
                .seesPattern("(?s)/locks/report\\s+2 waiters.*holder.*worker-1.*waiter 1.*worker-2.*waiter 2.*worker-0")
                .picture("locks");
        browser.click("Leases").sees(leases.get(1) + " holder", leases.get(0) + " waiter 2");
        site.ctl("lease revoke " + leases.get(1));
        browser.sees(leases.get(2) + " holder");
    }

    @Test
    void shouldShowTheKeysOfALeaseInOrderAndTheMatchOfASearchFirst() {
        String lease = grant();
        // In Base64, "/leased/t" sorts before "/leased/a".
        for (String name : List.of("t", "c", "b", "a")) {
            site.ctl("put /leased/" + name + " value --lease=" + lease);
        }
        open("#leases?prefix=/leased/").seesPattern("/leased/a\\s+/leased/b\\s+/leased/c");
        open("#leases?search=leased/t").seesPattern("/leased/t\\s+/leased/a\\s+/leased/b");
        open("#leases?id=abc").sees("This address names no lease.");
        site.ctl("lease revoke " + lease);
    }

    @Test
    void shouldLeaveNoBoxAfterAnErrorNotice() {
        open("#keys").sees("New key").evaluate("void import('./dom.js').then((dom) => dom.notify('Broken.', 'error'))");
        browser.sees("Broken.").seesNo("Broken.");
        assertThat(browser.evaluate("document.getElementById('notice').offsetHeight")
                        .getAsInt())
                .isZero();
    }

    private String grant() {
        return site.ctl("lease grant 900").split(" ")[1].replaceFirst("^0+", "");
    }

    @Test
    void shouldMoveThroughTheTreeWithArrowKeys() {
        site.put("/arrows/a/x", "found");
        site.put("/arrows/b", "2");
        open("#keys?prefix=/arrows/")
                .click("b")
                .press(Browser.UP + Browser.RIGHT)
                .sees("Open folder: /arrows/a/");
        browser.seesPattern("x\\s+5 B").press(Browser.RIGHT + Browser.ENTER).sees("found");
        // Until the folder is drawn closed, its key is between it and b.
        browser.press(Browser.LEFT + Browser.LEFT).seesPattern("1 key\\W+b\\b").press(Browser.DOWN);
        assertThat(browser.focused()).startsWith("b");
        browser.press(Browser.TAB + Browser.ENTER).click("Delete").sees("Deleted 1 key");
        assertThat(site.values("/arrows/")).containsExactly("found");
    }
}
