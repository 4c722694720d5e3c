package dev.cairn.it.names;

import static dev.cairn.it.process.Programs.real;

import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Runs members, proxies or tools of one program in a way that depends on names. Used once, by the test's thread. */
final class Deployment {
    /** The uses of names. */
    enum Use {
        /** Three members dial each other, and compare their names with the addresses that they advertise. */
        BOOTSTRAP,
        /** Three members restart. Their certificate has names but no addresses, and there is no reverse zone. */
        RESTART_WITH_TLS,
        /** Three members have a certificate that only a reverse lookup can match. */
        WILDCARD_TLS,
        JOINING,
        SRV_DISCOVERY,
        V3_DISCOVERY,
        /** The gateway finds a member by SRV records, and serves many new connections at once. */
        GATEWAY,
        /** Only the last of the proxy's endpoints has an address. */
        GRPC_PROXY,
        V2_DISCOVERY,
        /** The first address of the service is stale. */
        V2_DISCOVERY_AFTER_MOVE,
        /** The gRPC proxy listens on a name. Members take no name for that but {@code localhost}. */
        LISTENER,
        /** The first address of the endpoint is stale. */
        DOCTOR,
        RESTORE,
        /** The first address of the endpoint is stale. */
        JAVA_CLIENT
    }

    private static final int GATEWAY_CLIENTS = 40;

    /** The C library sorts this address before all others of the loopback network. */
    private static final List<String> STALE_ADDRESSES = List.of("127.0.0.1");

    private final Site site;
    private final Path program;
    private final Duration limit;
    private final Tools tools;
    private final List<ServerProcess> members = new ArrayList<>();

    Deployment(Site site, Path program, Duration limit) {
        this.site = site;
        this.program = program;
        this.limit = limit;
        this.tools = new Tools(site, program, limit);
    }

    /** Returns whether all processes become healthy under the faults of the site. */
    boolean becomesHealthy(Use use) throws IOException {
        return switch (use) {
            case BOOTSTRAP -> {
                prepare(3, List.of());
                configure(i -> List.of(initialCluster(site::name)));
                yield start(members);
            }
            case RESTART_WITH_TLS -> restart();
            case WILDCARD_TLS -> {
                prepare(3, tlsFlags(Site.fullName("*")));
                site.addRecords(server -> server.reverse("127.0.0.1", Site.fullName("m0")));
                configureByNames(Site::fullName);
                yield start(members);
            }
            case JOINING -> join();
            case SRV_DISCOVERY -> discoverBySrv();
            case V3_DISCOVERY -> discoverByService();
            case GATEWAY -> gateway();
            case GRPC_PROXY -> grpcProxy();
            case V2_DISCOVERY -> discoverByV2(List.of());
            case V2_DISCOVERY_AFTER_MOVE -> discoverByV2(STALE_ADDRESSES);
            case LISTENER -> listen();
            case DOCTOR -> tools.diagnoses(startService(program, STALE_ADDRESSES));
            case RESTORE -> {
                startUpstream();
                yield tools.restores();
            }
            case JAVA_CLIENT -> tools.reads(startService(real(), STALE_ADDRESSES));
        };
    }

    String logs() {
        return tools.output() + members.stream().map(ServerProcess::logTail).collect(Collectors.joining("\n"));
    }

    private boolean restart() throws IOException {
        prepare(3, tlsFlags(Stream.of("etcd", "m0", "m1", "m2").map(site::name).toArray(String[]::new)));
        configureByNames(site::name);
        site.cluster().start(0, 1, 2);
        members.forEach(ServerProcess::kill);
        return start(members);
    }

    private boolean join() {
        prepare(2, List.of());
        members.get(0)
                .withFlags("--name=m0", "--initial-cluster=m0=" + url(0, site::name))
                .start();
        site.cluster().changeUntilDone("member", "add", "m1", "--peer-urls=" + url(1, site::name));
        configure(i -> List.of(initialCluster(site::name), "--initial-cluster-state=existing"));
        return start(List.of(members.get(1)));
    }

    private boolean discoverBySrv() {
        prepare(3, List.of());
        for (int i = 0; i < members.size(); i++) {
            URI url = URI.create(url(i, Site::fullName));
            site.addRecords(server ->
                    server.service(Site.fullName("_etcd-server._tcp.etcd"), 0, 0, url.getPort(), url.getHost()));
        }
        configure(i -> List.of("--initial-cluster=", "--discovery-srv=" + site.name("etcd")));
        return start(members);
    }

    private boolean discoverByService() {
        String endpoint = site.name("m0") + ":" + startUpstream();
        site.cluster().ctlUntilDone(0, "put", "/_etcd/registry/token/_config/size", "1");
        prepare(1, List.of());
        configure(i -> List.of("--initial-cluster=", "--discovery-token=token", "--discovery-endpoints=" + endpoint));
        return start(members);
    }

    /** etcd 3.6 is the last release with this kind of discovery, and 3.5 the last that can be its service. */
    private boolean discoverByV2(List<String> staleAddresses) throws IOException {
        String endpoint = startService(Programs.earlier("v35"), staleAddresses, "--enable-v2");
        HttpURLConnection put = (HttpURLConnection)
                URI.create(site.cluster().member(0).clientUrl() + "/v2/keys/token/_config/size?value=1")
                        .toURL()
                        .openConnection();
        put.setRequestMethod("PUT");
        put.getInputStream().close();
        members.add(site.prepare(program.equals(real()) ? Programs.earlier("v36") : program));
        configure(i -> List.of("--initial-cluster=", "--discovery=http://" + endpoint + "/v2/keys/token"));
        return start(members);
    }

    /** Returns an endpoint of a new member. Its name has the stale addresses before the right one. */
    private String startService(Path server, List<String> staleAddresses, String... flags) {
        String address = "127.0.0.3";
        int port = Ports.next();
        ServerProcess service = site.prepare(server);
        String listen = "--listen-client-urls=" + service.clientUrl() + ",http://" + address + ":" + port;
        service.withFlags(Stream.concat(Stream.of(listen), Stream.of(flags)).toArray(String[]::new))
                .start();
        Stream.concat(staleAddresses.stream(), Stream.of(address))
                .forEach(each -> site.addRecords(names -> names.host(Site.fullName("service"), each)));
        return site.name("service") + ":" + port;
    }

    private boolean listen() {
        int port = Ports.next();
        int metricsPort = Ports.next();
        startProxy(
                "grpc-proxy",
                "--endpoints=127.0.0.1:" + startUpstream(),
                "--data-dir=" + site.file("proxy"),
                "--listen-addr=" + site.name("m0") + ":" + port,
                "--metrics-addr=http://" + site.name("m0") + ":" + metricsPort,
                "--advertise-client-url=127.0.0.1:" + port);
        return areHealthy(List.of("http://127.0.0.1:" + port, "http://127.0.0.1:" + metricsPort));
    }

    private boolean gateway() {
        int upstream = startUpstream();
        site.addRecords(
                server -> server.service(Site.fullName("_etcd-client._tcp.etcd"), 0, 0, upstream, Site.fullName("m0")));
        String url = startProxy(
                "gateway", "--discovery-srv=" + site.name("etcd"), "--insecure-discovery", "--retry-delay=1s");
        return areHealthy(List.of(url)) && areHealthy(Collections.nCopies(GATEWAY_CLIENTS, url));
    }

    private boolean grpcProxy() {
        String endpoints = "a.other.test:1,b.other.test:1," + site.name("m0") + ":" + startUpstream();
        return areHealthy(
                List.of(startProxy("grpc-proxy", "--endpoints=" + endpoints, "--data-dir=" + site.file("proxy"))));
    }

    private int startUpstream() {
        ServerProcess upstream = site.prepare(real());
        upstream.start();
        return upstream.clientPort();
    }

    private String startProxy(String kind, String... flags) {
        String address = "127.0.0.1:" + Ports.next();
        site.beginFaults();
        site.start(Stream.concat(
                        Stream.of(program.toString(), kind, "start", "--listen-addr=" + address), Stream.of(flags))
                .toArray(String[]::new));
        return "http://" + address;
    }

    private List<String> tlsFlags(String... hosts) throws IOException {
        Authority authority = new Authority();
        authority.write(site.file("ca.pem"));
        Authority.write(authority.issue("peer", hosts), site.file("peer.pem"), site.file("peer.key"));
        return List.of(
                "--peer-cert-file=" + site.file("peer.pem"),
                "--peer-key-file=" + site.file("peer.key"),
                "--peer-trusted-ca-file=" + site.file("ca.pem"),
                "--peer-client-cert-auth");
    }

    private void prepare(int count, List<String> tlsFlags) {
        while (members.size() < count) {
            members.add(site.prepare(program).withPeerTls(tlsFlags));
        }
    }

    private void configureByNames(UnaryOperator<String> naming) {
        configure(i -> List.of(initialCluster(naming), "--initial-advertise-peer-urls=" + url(i, naming)));
    }

    private void configure(IntFunction<List<String>> flags) {
        for (int i = 0; i < members.size(); i++) {
            members.get(i)
                    .withFlags(Stream.concat(Stream.of("--name=m" + i), flags.apply(i).stream())
                            .toArray(String[]::new));
        }
    }

    private String url(int member, UnaryOperator<String> naming) {
        return members.get(member).peerUrl().replace("127.0.0.1", naming.apply("m" + member));
    }

    private String initialCluster(UnaryOperator<String> naming) {
        return IntStream.range(0, members.size())
                .mapToObj(i -> "m" + i + "=" + url(i, naming))
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
    }

    private boolean start(List<ServerProcess> stopped) {
        site.beginFaults();
        return !Parallel.map(stopped, member -> member.tryStart(limit) == null).contains(false)
                && areHealthy(members.stream().map(ServerProcess::clientUrl).toList());
    }

    private boolean areHealthy(List<String> urls) {
        return !Parallel.map(urls, this::isHealthySoon).contains(false);
    }

    private boolean isHealthySoon(String url) {
        try {
            Awaitility.await()
                    .atMost(limit)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> {
                        HttpURLConnection connection = (HttpURLConnection)
                                URI.create(url + "/health").toURL().openConnection();
                        connection.setReadTimeout((int) limit.toMillis());
                        try {
                            return connection.getResponseCode() == 200;
                        } finally {
                            connection.disconnect();
                        }
                    });
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }
}
