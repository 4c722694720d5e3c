package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.process.Command;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A headless Chromium, driven through WebDriver. It resolves only the names below {@code .test}, to 127.0.0.1, so it
 * reaches only the test's servers.
 */
public final class Browser implements AutoCloseable {
    static final String BACKSPACE = "\uE003";
    static final String HOME_KEY = "\uE011";
    static final String ENTER = "\uE007";
    static final String TAB = "\uE004";
    static final String ESCAPE = "\uE00C";
    static final String LEFT = "\uE012";
    static final String UP = "\uE013";
    static final String RIGHT = "\uE014";
    static final String DOWN = "\uE015";

    private static final Path DRIVER = Path.of("/usr/bin/chromedriver");
    private static final String HOME = "home";
    private static final Duration LIMIT = Duration.ofSeconds(40);

    /** While a dialog is open, nothing below it can be used. */
    private static final String SCOPE = "(//body/dialog[last()] | //body[not(dialog)])";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Command driver;
    private final Path downloads;
    private String base;

    public Browser(Path downloads) {
        assumeTrue(Files.isExecutable(DRIVER), "the packages chromium and chromium-driver are not installed");
        this.downloads = downloads;
        driver = Command.start(
                List.of(DRIVER.toString(), "--port=0"),
                Map.of("HOME", downloads.resolve(HOME).toString()),
                downloads);
        base = "http://127.0.0.1:"
                + driver.awaitLines(4, LIMIT).replaceFirst("(?s).*successfully on port (\\d+).*", "$1") + "/session";
        List<String> arguments = List.of(
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--no-proxy-server",
                "--disable-background-networking",
                // A new certificate component aborts the TLS connections of a page that loads.
                "--disable-component-update",
                "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
        Map<String, Object> preferences = Map.of(
                "download.default_directory",
                downloads.toString(),
                "profile.content_settings.exceptions.auto_select_certificate",
                Map.of("*,*", Map.of("setting", Map.of("filters", List.of(Map.of())))),
                "credentials_enable_service",
                false,
                "profile.password_manager_leak_detection",
                false);
        Map<String, Object> capabilities = Map.of(
                "acceptInsecureCerts", true, "goog:chromeOptions", Map.of("args", arguments, "prefs", preferences));
        base += "/"
                + post("", Map.of("capabilities", Map.of("alwaysMatch", capabilities)))
                        .getAsJsonObject()
                        .get("sessionId")
                        .getAsString();
        emulate(1280, "light");
    }

    /** A browser that presents this certificate to the servers that ask for one. */
    static Browser withCertificate(Path downloads, Path certificate, Path key) throws IOException {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/pk12util")), "the package libnss3-tools is not installed");
        String store = "sql:" + Files.createDirectories(downloads.resolve(HOME).resolve(".pki/nssdb"));
        String bundle = downloads.resolve("client.p12").toString();
        for (List<String> command : List.of(
                List.of(
                        "openssl",
                        "pkcs12",
                        "-export",
                        "-passout",
                        "pass:",
                        "-in",
                        certificate.toString(),
                        "-inkey",
                        key.toString(),
                        "-out",
                        bundle),
                List.of("certutil", "-N", "--empty-password", "-d", store),
                List.of("pk12util", "-i", bundle, "-W", "", "-d", store))) {
            Command.run(command, LIMIT).success();
        }
        return new Browser(downloads);
    }

    /** Loads the page anew, even if only the fragment differs. */
    public Browser open(String url) {
        post("/url", Map.of("url", "about:blank"));
        post("/url", Map.of("url", url));
        return this;
    }

    /** Clicks the first link, button, folder or label with this text. */
    Browser click(String text) {
        return clickAt(
                "//*[self::a or self::button or self::summary or self::label or self::option][normalize-space()='"
                        + text + "' or span='" + text + "']");
    }

    /** Clicks this button of a dialog. Until the dialog opens, the page may have a button with the same text. */
    Browser confirm(String text) {
        return clickAt("[self::dialog]//button[normalize-space()='" + text + "']");
    }

    Browser clickAt(String path) {
        return retry(() -> {
            // WebDriver takes an element below the header, which stays at the top, for visible.
            post(
                    "/execute/sync",
                    Map.of(
                            "script",
                            "arguments[0].scrollIntoView({block: 'nearest'})",
                            "args",
                            List.of(element(path))));
            post(find(path) + "/click", Map.of());
        });
    }

    Browser type(String name, String text) {
        return retry(() -> {
            String element = find("//*[@name='" + name + "']");
            post(element + "/clear", Map.of());
            post(element + "/value", Map.of("text", text));
        });
    }

    /** Replaces the text of the editor, as by pasting. */
    Browser edit(String text) {
        clickAt("//div[contains(@class, 'ace_scroller')]");
        pressWithControl('A');
        evaluate("(() => { const clipboardData = new DataTransfer(); clipboardData.setData('text/plain', "
                + new Gson().toJson(text)
                + "); document.activeElement.dispatchEvent(new ClipboardEvent('paste', {clipboardData})); })()");
        return this;
    }

    Browser pressWithControl(char letter) {
        devTools("Input.dispatchKeyEvent", Map.of("type", "rawKeyDown", "modifiers", 2, "windowsVirtualKeyCode", (int)
                letter));
        return this;
    }

    Browser back() {
        evaluate("history.back()");
        return this;
    }

    /** The text of the element that has the keyboard's focus, with single blanks between its words. */
    String focused() {
        return evaluate("document.activeElement.innerText").getAsString().replaceAll("\\s+", " ");
    }

    /** Presses keys, wherever the focus is. */
    Browser press(String keys) {
        List<Map<String, String>> strokes = keys.chars()
                .mapToObj(Character::toString)
                .flatMap(key ->
                        Stream.of(Map.of("type", "keyDown", "value", key), Map.of("type", "keyUp", "value", key)))
                .toList();
        post("/actions", Map.of("actions", List.of(Map.of("type", "key", "id", "keyboard", "actions", strokes))));
        return this;
    }

    Browser sees(String... texts) {
        return retry(() -> assertThat(text()).contains(texts));
    }

    Browser seesNo(String text) {
        return retry(() -> assertThat(text()).doesNotContain(text));
    }

    /**
     * Continues a search whenever it pauses. How many keys it examines before that depends on the server's speed, so
     * each stretch has its own time limit.
     */
    Browser searchesUntil(String result) {
        String resume =
                "[...document.querySelectorAll('button')].find((each) => each.textContent.endsWith('searched; continue'))";
        String label = resume + "?.textContent ?? ''";
        while (!text().contains(result)) {
            String paused = evaluate(label).getAsString();
            retry(() -> {
                if (!text().contains(result)) {
                    String now = evaluate(label).getAsString();
                    if (now.equals(paused)) {
                        evaluate(resume + "?.click()");
                    }
                    assertThat(now)
                            .as("the next pause on the way to %s", result)
                            .isNotIn("", paused);
                }
            });
        }
        return this;
    }

    Browser seesPattern(String pattern) {
        return retry(() -> assertThat(text()).containsPattern(pattern));
    }

    /** Waits for the state of the cluster at the top of the page, whether or not the view has loaded. */
    Browser seesAtTop(Duration limit, String pattern) {
        await().atMost(limit).untilAsserted(() -> assertThat(textOf("header")).containsPattern(pattern));
        return this;
    }

    /** Moves the pointer to the middle of an element. */
    Browser pointAt(String path) {
        return retry(() -> {
            Map<String, Object> move = Map.of("type", "pointerMove", "x", 0, "y", 0, "origin", element(path));
            post(
                    "/actions",
                    Map.of("actions", List.of(Map.of("type", "pointer", "id", "mouse", "actions", List.of(move)))));
        });
    }

    String textOf(String selector) {
        return evaluate("document.querySelector('" + selector + "').innerText").getAsString();
    }

    public String text() {
        return textOf("body");
    }

    JsonElement evaluate(String expression) {
        return post("/execute/sync", Map.of("script", "return " + expression, "args", List.of()));
    }

    String clipboard() {
        post("/permissions", Map.of("descriptor", Map.of("name", "clipboard-read"), "state", "granted"));
        return evaluate("navigator.clipboard.readText()").getAsString();
    }

    /** Waits for a download, and moves it out of the way of the next one. */
    Path downloaded(String glob, Path target) {
        await().atMost(LIMIT).until(() -> {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(downloads, glob)) {
                for (Path file : files) {
                    if (Files.size(file) > 0) {
                        Files.move(file, target, StandardCopyOption.REPLACE_EXISTING);
                        return true;
                    }
                }
                return false;
            }
        });
        return target;
    }

    /** Exceptions and violations of the content policy since the last call. Refused requests are expected, and so
     * are the inline styles in Chromium's report of broken XML.
     */
    List<String> errors() {
        return log().asList().stream()
                .map(JsonElement::toString)
                .filter(entry -> entry.contains("SEVERE") && !entry.contains("\"network\""))
                .filter(entry -> !(entry.contains("languages.js") && entry.contains("inline style")))
                .toList();
    }

    /** Checks that the page fits a phone. With {@code -Dcairn.pictures}, saves it under {@code target/console}. */
    void picture(String name) throws IOException {
        for (int width : List.of(390, 1280)) {
            for (String scheme : List.of("dark", "light")) {
                emulate(width, scheme);
                assertThat(evaluate("document.documentElement.scrollWidth").getAsInt())
                        .as(name)
                        .isLessThanOrEqualTo(width);
                if (Boolean.getBoolean("cairn.pictures")) {
                    Path file = Files.createDirectories(Path.of("target/console"))
                            .resolve(name + "-" + width + "-" + scheme + ".png");
                    Files.write(
                            file,
                            Base64.getDecoder()
                                    .decode(send("GET", "/screenshot", "").getAsString()));
                }
            }
        }
    }

    /** From now on, only the requests whose URLs match these patterns fail. */
    Browser block(String... patterns) {
        devTools("Network.enable", Map.of());
        devTools("Network.setBlockedURLs", Map.of("urls", List.of(patterns)));
        return this;
    }

    /** The empty text restores the browser's own name. */
    Browser withUserAgent(String name) {
        devTools("Emulation.setUserAgentOverride", Map.of("userAgent", name));
        return this;
    }

    private void emulate(int width, String scheme) {
        devTools(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 760, "deviceScaleFactor", 1, "mobile", false));
        devTools(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    private void devTools(String command, Map<String, ?> parameters) {
        post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    /** Returns the entries since the last call. */
    private JsonArray log() {
        return post("/se/log", Map.of("type", "browser")).getAsJsonArray();
    }

    private JsonObject element(String path) {
        return post("/element", Map.of("using", "xpath", "value", SCOPE + path)).getAsJsonObject();
    }

    private String find(String path) {
        return "/element/" + element(path).asMap().values().iterator().next().getAsString();
    }

    /** Each step waits until the view is loaded, since what it uses would be replaced otherwise. */
    private Browser retry(Runnable step) {
        try {
            await().atMost(LIMIT)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(30))
                    .untilAsserted(() -> {
                        assertThat(evaluate(
                                                "!document.querySelector('main > [aria-busy=true]') || !!document.querySelector('dialog')")
                                        .getAsBoolean())
                                .as("loaded")
                                .isTrue();
                        step.run();
                    });
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("The page shows: " + text() + "\nThe browser logs: " + log(), e);
        }
        return this;
    }

    private JsonElement post(String path, Map<String, ?> body) {
        return send("POST", path, new Gson().toJson(body));
    }

    private JsonElement send(String method, String path, String body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response =
                http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
        assertThat(response.statusCode()).as("%s", response.body()).isEqualTo(200);
        return JsonParser.parseString(response.body()).getAsJsonObject().get("value");
    }

    @Override
    public void close() {
        try {
            send("DELETE", "", "");
        } finally {
            driver.kill();
        }
    }
}
