package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.testing.tls.Authority;
import dev.cairn.transport.tls.ClientTls;
import dev.cairn.transport.tls.PeerTls;
import dev.cairn.transport.tls.ServerTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Goal: a member warns if its certificate does not cover a URL that it advertises, and only then. Opens no socket. */
class CertificateNamesTest {
    private final Authority authority = new Authority();
    private final Logger logger = (Logger) LoggerFactory.getLogger(ServerTls.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @TempDir
    Path directory;

    @BeforeEach
    void listen() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldWarnAtTheStartAndAtEachReload(boolean peers) throws IOException {
        issue("127.0.1.40", "other.test");
        ServerTls tls = open(peers, "https://127.0.0.1:2390", "https://127.0.1.4:2390,https://other.test:2390");
        assertThat(warnings())
                .singleElement()
                .asString()
                .contains(directory.resolve("cert").toString(), "[other.test, 127.0.1.40]", "https://127.0.1.4:2390");

        issue("127.0.1.4", "other.test");
        tls.engine(List.of());
        assertThat(warnings()).hasSize(1);

        issue("127.0.1.41", "other.test");
        tls.engine(List.of());
        tls.engine(List.of());
        assertThat(warnings()).hasSize(2).last().asString().contains("127.0.1.41");
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.1.4, https://127.0.0.1:2390, https://127.0.1.4:2390",
        "::1, https://127.0.0.1:2390, https://[::1]:2390",
        "m4.test, https://0.0.0.0:2390, https://M4.test.:2390",
        "*.etcd.test, https://127.0.0.1:2390, https://m4.etcd.test:2390",
        "m4.test, https://0.0.0.0:2390, https://0.0.0.0:2390",
        "m4.test, https://[::]:2390, https://[::]:2390",
        "m4.test, unixs://socket:2390, unixs://socket:2390",
        "m4.test, 'https://127.0.0.1:2390,http://127.0.0.1:2391', 'https://m4.test:2390,http://127.0.0.1:2391'",
    })
    void shouldNotWarnOfUrlsThatAreCoveredOrNotVerified(String name, String listened, String advertised)
            throws IOException {
        issue(name);
        open(true, listened, advertised);
        open(false, listened, advertised);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void shouldNotWarnByDefaultOrOfAutomaticCertificates() throws IOException {
        for (ServerConfig config : List.of(
                config(),
                config(
                        "--auto-tls",
                        "--listen-client-urls=https://127.0.0.1:2379",
                        "--advertise-client-urls=https://m4.test:2379",
                        "--peer-auto-tls",
                        "--listen-peer-urls=https://127.0.0.1:2380",
                        "--initial-advertise-peer-urls=https://m4.test:2380"))) {
            PeerTls.of(config);
            ClientTls.of(config);
        }
        assertThat(warnings()).isEmpty();
    }

    @Test
    void shouldNotWarnIfAProxyEndsTls() throws IOException {
        issue("metrics.test");
        open(true, "http://127.0.0.1:2390", "https://proxy.test:2390");
        open(false, "http://127.0.0.1:2390", "https://proxy.test:2390", "--listen-metrics-urls=https://127.0.0.1:2391");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void shouldNotWarnIfPeersExpectTheDomainOfTheDiscovery() throws IOException {
        issue("etcd.test");
        open(true, "https://127.0.0.1:2390", "https://m4.etcd.test:2390", "--discovery-srv=etcd.test");
        assertThat(warnings()).isEmpty();
    }

    private void issue(String... names) throws IOException {
        Authority.write(authority.issue("member", names), directory.resolve("cert"), directory.resolve("key"));
    }

    private ServerTls open(boolean peers, String listened, String advertised, String... more) throws IOException {
        List<String> flags = new ArrayList<>(List.of(more));
        flags.add((peers ? "--peer-cert-file=" : "--cert-file=") + directory.resolve("cert"));
        flags.add((peers ? "--peer-key-file=" : "--key-file=") + directory.resolve("key"));
        flags.add((peers ? "--listen-peer-urls=" : "--listen-client-urls=") + listened);
        flags.add((peers ? "--initial-advertise-peer-urls=" : "--advertise-client-urls=") + advertised);
        ServerConfig config = config(flags.toArray(String[]::new));
        return Objects.requireNonNull(peers ? PeerTls.of(config).listeners() : ClientTls.of(config));
    }

    private ServerConfig config(String... flags) {
        List<String> arguments = new ArrayList<>(List.of(flags));
        arguments.add("--data-dir=" + directory.resolve("data"));
        Outcome outcome = CommandLine.read(arguments, Map.of());
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        return ((Outcome.Start) outcome).config();
    }

    private List<String> warnings() {
        return log.list.stream()
                .filter(event -> event.getLevel().equals(Level.WARN))
                .map(event -> event.getMessage() + " " + event.getKeyValuePairs())
                .toList();
    }
}
