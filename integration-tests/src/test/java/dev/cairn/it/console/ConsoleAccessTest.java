package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The ways to the console: a client certificate, nginx, and the login of a restricted user. */
@Timeout(180)
class ConsoleAccessTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Path NGINX = Path.of("/usr/sbin/nginx");

    @TempDir
    Path directory;

    private static void ctl(ServerProcess server, String... commands) {
        for (String command : commands) {
            server.ctl(command.split(" ")).success();
        }
    }

    @Test
    void shouldActAsTheUserOfAClientCertificate() throws IOException {
        Authority authority = new Authority();
        authority.write(directory.resolve("ca"));
        Path certificate = directory.resolve("cert");
        Path key = directory.resolve("key");
        Authority.write(authority.issue("root", "127.0.0.1"), certificate, key);
        String origin = "https://127.0.0.1:" + Ports.next();

        try (Browser browser = Browser.withCertificate(directory, certificate, key);
                ServerProcess server =
                        ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            server.withFlags(
                            "--console=read",
                            "--listen-client-urls=" + origin + "," + server.clientUrl(),
                            "--cert-file=" + certificate,
                            "--key-file=" + key,
                            "--trusted-ca-file=" + directory.resolve("ca"),
                            "--client-cert-auth")
                    .start();
            ctl(server, "put /greeting hello", "user add root --no-password", "auth enable");

            browser.open(origin).sees("root at").click("Keys").click("greeting").sees("hello", "--console=write");
            browser.click("read-only").sees("--audit-log").picture("read-only");
            assertThat(browser.errors()).isEmpty();
        }
    }

    @Test
    void shouldServeARestrictedUserBelowAPathOfNginx() throws IOException {
        assumeTrue(Files.isExecutable(NGINX), "the package nginx is not installed");
        int port = Ports.next();
        try (Browser browser = new Browser(directory);
                ServerProcess server =
                        ServerProcess.start(Programs.ours(), directory, "--console=write", "--bcrypt-cost=4")) {
            // The user may write m2, but not the other key of its lease.
            String lease = server.ctl("lease", "grant", "900").success().split(" ")[1];
            ctl(
                    server,
                    "put /app/color green --lease=" + lease,
                    "put m1 one",
                    "put m2 two --lease=" + lease,
                    "role add team",
                    "role grant-permission team --prefix read /app/",
                    "role grant-permission team --prefix write /team/",
                    "role grant-permission team readwrite m p",
                    "user add ada:pass",
                    "user grant-role ada team",
                    "user add bob:pass",
                    "user add root:secret",
                    "auth enable");
            assertThat(server.page("/")).as("for clients other than browsers").contains("404 page not found");
            Command nginx = startNginx(port, server);
            try {
                logIn(browser.open("http://127.0.0.1:" + port + "/etcd/"), "bob")
                        .sees("may neither read nor write");
                logIn(browser.click("Log out"), "ada");
                usesTheRightsOfARole(browser, server);
                outlivesTheLogin(browser, server);
                assertThat(browser.errors()).isEmpty();
            } finally {
                nginx.kill();
            }
        }
    }

    private static Browser logIn(Browser browser, String name) {
        return browser.type("name", name).type("password", "pass" + Browser.ENTER);
    }

    private static void usesTheRightsOfARole(Browser browser, ServerProcess server) throws IOException {
        browser.seesPattern("(?s)You may read.*/app/.*You may write.*/team/").picture("rights");
        browser.click("New key").sees("Language").press("x").click("Review").sees("/team/x", "cannot tell");
        browser.click("Save it anyway").click("Create").sees("Saved as revision");
        browser.click("New key").type("key", "/app/x" + Browser.ENTER).sees("lack the right to write /app/x");
        browser.click("Cancel").click("Discard").type("prefix", "/team/" + Browser.ENTER);
        browser.sees("needs the right to read /team/");
        browser.click("Delete unseen")
                .type("key", "/team/x")
                .type("confirmation", "delete" + Browser.ENTER)
                .sees("Deleted 1 key");
        ctl(server, "put /team/a 1 --user=root:secret", "put /team/b 2 --user=root:secret");
        browser.click("Delete prefix")
                .sees("cannot show")
                .type("confirmation", "delete" + Browser.ENTER)
                .sees("Deleted 2 keys");

        browser.click("Leases").sees("/app/color").click("Revoke").sees("You lack it for /app/color");
        browser.click("Watch").clickAt("//button[.='Watch']").sees("Watching");
        ctl(server, "put /app/color blue --ignore-lease --user=root:secret");
        browser.sees("blue");
    }

    /** A new password ends the user's tokens, as their expiry does. */
    private static void outlivesTheLogin(Browser browser, ServerProcess server) {
        browser.click("Keys")
                .click("m up to p")
                .click("m2")
                .sees("two")
                .click("Edit")
                .edit("kept")
                .click("Review");
        endLogin(server);
        logIn(browser.click("Save"), "ada").sees("Saved as revision", "kept");

        ctl(
                server,
                "role grant-permission team --prefix readwrite /both/ --user=root:secret",
                "put /both/a 1 --user=root:secret",
                "del /both/a --user=root:secret");
        browser.click("Deleted").click("prefix /both/").click("Restore").sees("Restore 1 key");
        endLogin(server);
        // The login page replaces the view, but the dialog stays open.
        browser.sees("Password").confirm("Restore");
        logIn(browser, "ada").sees("Restored 1 key");

        browser.click("Cluster").sees("never compacted");
        endLogin(server);
        browser.sees("Password").seesNo("never compacted");
    }

    private static void endLogin(ServerProcess server) {
        Command.start(Command.etcdctl(server, "user", "passwd", "ada", "--interactive=false", "--user=root:secret"))
                .input("pass\n")
                .await(LIMIT)
                .success();
    }

    /** The location is that of the manual. */
    private Command startNginx(int port, ServerProcess server) throws IOException {
        Path settings = Files.writeString(directory.resolve("nginx.conf"), """
                daemon off; master_process off; pid nginx.pid; events {}
                http {
                  access_log off;
                  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
                  uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                  server {
                    listen 127.0.0.1:%d;
                    location /etcd/ {
                      proxy_pass %s/;
                      proxy_set_header Host $http_host;
                      proxy_buffering off;
                      client_max_body_size 4m;
                    }
                  }
                }
                """.formatted(port, server.clientUrl()));
        Command nginx = Command.start(
                List.of(NGINX.toString(), "-e", "stderr", "-p", directory.toString(), "-c", settings.toString()));
        await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> new Socket("127.0.0.1", port).close());
        return nginx;
    }
}
