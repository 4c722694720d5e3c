package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A browser that reaches the console of an empty member through a {@link FaultyProxy}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
abstract class ProxiedConsole {
    Path directory;
    Browser browser;
    Site site;
    FaultyProxy proxy;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        browser = new Browser(directory);
        site = new Site(Files.createDirectory(directory.resolve("site")), false);
        proxy = new FaultyProxy(site.server.clientUrl());
    }

    @AfterEach
    void heal() {
        proxy.heal();
        assertThat(browser.errors()).isEmpty();
    }

    @AfterAll
    void stop() {
        // There is nothing to stop if the test was skipped for lack of a browser.
        if (browser != null) {
            browser.close();
            proxy.close();
            site.close();
        }
    }

    Browser open(String fragment) {
        return browser.open(proxy.url() + "/console/" + fragment);
    }
}
