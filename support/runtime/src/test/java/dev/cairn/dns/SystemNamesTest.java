package dev.cairn.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.ChildJvm;
import dev.cairn.testing.Ports;
import dev.cairn.testing.dns.NameServer;
import dev.cairn.testing.dns.NameServer.Conduct;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Records come from a name server of the test. Hosts come from the machine's resolver, which resolves at least
 * addresses.
 */
@Timeout(60)
class SystemNamesTest {
    private final NameServer server;
    private final SystemNames names;

    SystemNamesTest() throws IOException {
        server = new NameServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        names = namesAt(server.port());
    }

    private static SystemNames namesAt(int... ports) {
        List<InetSocketAddress> servers = IntStream.of(ports)
                .mapToObj(port -> new InetSocketAddress("127.0.0.1", port))
                .toList();
        return new SystemNames(() -> new ResolverSettings(
                servers, List.of("a.test.", "b.test."), 5, Duration.ofSeconds(1), 2, false, false));
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void shouldSearchPastAFailingDomainAndWaitOnceForASilentServer() throws Exception {
        server.service("_etcd-server._tcp.etcd.b.test", 0, 0, 2380, "m.test")
                .behave(name -> name.endsWith(".a.test") ? Conduct.FAILING : Conduct.HEALTHY);
        List<Names.Service> expected = List.of(new Names.Service(0, 0, 2380, "m.test."));
        assertThat(names.services("_etcd-server._tcp.etcd")).isEqualTo(expected);
        assertThatThrownBy(() -> names.services("x.a.test.")).hasMessage("lookup x.a.test.: server misbehaving");

        server.behave(name -> Conduct.HEALTHY);
        try (NameServer silent = new NameServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            List<String> asked = new CopyOnWriteArrayList<>();
            silent.behave(name -> {
                asked.add(name);
                return Conduct.SILENT;
            });
            Names both = namesAt(silent.port(), server.port());

            assertThat(both.services("_etcd-server._tcp.etcd")).isEqualTo(expected);
            assertThat(asked).containsOnly("_etcd-server._tcp.etcd.a.test");
        }
    }

    @Test
    void shouldNeedTcpOnlyForAnswersBeyondTheSizeOfEdns() throws Exception {
        try (NameServer large = new NameServer(new InetSocketAddress("127.0.0.1", Ports.next()))) {
            IntStream.range(0, 40).forEach(port -> large.service("medium.test", 0, 0, port, "m.test"));
            IntStream.range(0, 400).forEach(port -> large.service("large.test", 0, 0, port, "m.test"));
            Names asking = namesAt(large.port());
            assertThat(asking.services("medium.test.")).hasSize(40);
            assertThatThrownBy(() -> asking.services("large.test.")).hasMessageEndingWith("server misbehaving");

            large.serveTcp();
            assertThat(asking.services("large.test.")).hasSize(400);
        }
    }

    @Test
    void shouldRecognizeTheResolverOfTheSystem() {
        assertThat(UncachedResolver.isReplaced()).isFalse();
    }

    @Test
    void shouldReturnServicesInOrderOfPreference() throws UnknownNameException {
        server.service("_etcd-server._tcp.example.test", 2, 9, 2380, "c.example.test")
                .service("_etcd-server._tcp.example.test", 1, 1, 2380, "b.example.test")
                .service("_etcd-server._tcp.example.test", 1, 5, 12380, "a.example.test");
        assertThat(names.services("_etcd-server._tcp.example.test"))
                .containsExactly(
                        new Names.Service(1, 5, 12380, "a.example.test."),
                        new Names.Service(1, 1, 2380, "b.example.test."),
                        new Names.Service(2, 9, 2380, "c.example.test."));
    }

    @Test
    void shouldFindAllNamesOfAnAddressInAHostsFile(@TempDir Path directory) throws IOException {
        Path hosts = Files.writeString(
                directory.resolve("hosts"),
                "127.0.0.2\ta b. # c\r\n127.0.0.20 d\n# 127.0.0.2 e\n0:0::1 f\n 127.0.0.2 g\n");
        assertThat(SystemNames.namesIn(hosts, InetAddress.getByName("127.0.0.2")))
                .containsExactly("a", "b", "g");
        assertThat(SystemNames.namesIn(hosts, InetAddress.getByName("::1"))).containsExactly("f");
    }

    @Test
    void shouldReportUnknownNames() {
        server.host("_etcd-server._tcp.hosts.test", "127.0.0.1");
        // A name that does not exist, and one without SRV records.
        for (String name : List.of("_etcd-server._tcp.nowhere.test", "_etcd-server._tcp.hosts.test")) {
            assertThatThrownBy(() -> names.services(name))
                    .isInstanceOf(UnknownNameException.class)
                    .hasMessage("lookup " + name + ": no such host");
        }
        assertThatThrownBy(() -> names.address("nowhere.invalid")).hasMessageStartingWith("lookup nowhere.invalid: ");
    }

    @Test
    void shouldReturnAllNamesOfAnAddress() throws Exception {
        server.reverse("203.0.113.7", "one.test").reverse("203.0.113.7", "two.test");
        assertThat(names.hosts(InetAddress.getByName("203.0.113.7"))).contains("one.test", "two.test");
        assertThat(names.address("203.0.113.7")).isEqualTo(InetAddress.getByName("203.0.113.7"));
    }

    @Test
    void shouldFollowAHostThatMoves(@TempDir Path directory) throws Exception {
        Process process = ChildJvm.of(
                        List.of("-Djdk.net.hosts.file=" + directory.resolve("hosts")),
                        MovingHost.class,
                        String.valueOf(server.port()))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    /** Runs in a JVM with a hosts file of its own, whose cache has the first address. */
    static final class MovingHost {
        public static void main(String[] arguments) throws Exception {
            Security.setProperty("networkaddress.cache.ttl", "-1");
            Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
            Names names = namesAt(Integer.parseInt(arguments[0]));
            Files.writeString(hosts, "");
            assertThatThrownBy(() -> names.address("a.test")).hasMessage("lookup a.test: no such host");
            for (String address : List.of("127.0.0.2", "127.0.0.3")) {
                Files.writeString(hosts, address + " a.test\n");
                assertThat(names.address("a.test").getHostAddress()).isEqualTo(address);
                assertThat(names.address("a.test.").getHostAddress()).isEqualTo(address);
                assertThat(names.hosts(InetAddress.getByName(address))).containsExactly("a.test");
                assertThat(InetAddress.getByName("a.test").getHostAddress()).isEqualTo("127.0.0.2");
            }
        }
    }

    @Test
    void shouldBuildTheNamesOfPtrRecords() throws Exception {
        assertThat(Question.reversed(InetAddress.getByName("1.2.3.4"))).isEqualTo("4.3.2.1.in-addr.arpa.");
        assertThat(Question.reversed(InetAddress.getByName("2001:db8::1f")))
                .isEqualTo("f.1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa.");
    }
}
