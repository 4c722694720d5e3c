package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Query;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdNode;
import dev.cairn.junit5.EtcdTest;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.integration.support.locks.LockRegistry;

@EtcdTest
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
class CairnAutoConfigurationTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(CairnAutoConfiguration.class, SslAutoConfiguration.class));

    @TempDir
    Path directory;

    @Test
    void shouldUseRemoteClusterWithPrefixes(EmbeddedEtcd etcd, CapturedOutput log) {
        remote(etcd)
                .withPropertyValues("cairn.key-prefix=/shop", "cairn.lock-prefix=/mutex/", "cairn.session-ttl=60")
                .run(context -> {
                    assertThat(context).hasSingleBean(EtcdClient.class).doesNotHaveBean(EtcdNode.class);
                    context.getBean(LockRegistry.class).obtain("a").lock();
                    etcd.clock().advance(Duration.ofSeconds(30));
                    assertThat(etcd.client().scan(Query.prefix("/shop/mutex/a/")))
                            .hasSize(1);
                });

        assertThat(etcd.client().scan(Query.prefix("/shop"))).isEmpty();
        assertThat(log).doesNotContain("CairnAutoConfiguration:");
    }

    @Test
    void shouldPinTheClusterAndBindMetrics(EmbeddedEtcd etcd) {
        MeterRegistry meters = new SimpleMeterRegistry();
        String id = Long.toUnsignedString(etcd.client().admin().status().clusterId());
        remote(etcd)
                .withPropertyValues("cairn.cluster-id=" + id)
                .withBean(MeterRegistry.class, () -> meters)
                .run(context -> {
                    EtcdClient client = context.getBean(EtcdClient.class);
                    client.put(
                            "/a", "", client.withSessionTtl(Duration.ofHours(1)).lease());
                    client.cache("/");
                    assertThatThrownBy(() -> client.put("", "")).isInstanceOf(EtcdException.class);

                    assertThat(meters.get("etcd.client.requests")
                                    .tag("type", "put")
                                    .functionTimer()
                                    .count())
                            .isEqualTo(2);
                    assertThat(meters.get("etcd.client.failures")
                                    .tag("reason", "refused")
                                    .functionCounter()
                                    .count())
                            .isOne();
                    assertThat(meters.get("etcd.client.watches").gauge().value())
                            .isOne();
                    assertThat(meters.get("etcd.client.leases").gauge().value()).isOne();
                    await().until(() -> meters.get("etcd.client.quorum").gauge().value() == 1);
                });
        assertThat(meters.getMeters()).isEmpty();

        remote(etcd)
                .withClassLoader(new FilteredClassLoader(MeterRegistry.class))
                .withPropertyValues("cairn.cluster-id=0xfedcba9876543210", "cairn.timeout=100ms")
                .run(context -> await().untilAsserted(() -> assertThatThrownBy(
                                () -> context.getBean(EtcdClient.class).get("/a"))
                        .hasMessageContaining("fedcba9876543210")));
        remote(etcd)
                .withPropertyValues("cairn.tls.server-name=https://etcd")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("invalid TLS server name"));
    }

    @Test
    void shouldFollowTheQuorumInItsHealth(EmbeddedEtcd etcd) {
        remote(etcd).run(context -> {
            awaitStatus(context, Status.UP);
            etcd.member(0).kill();
            awaitStatus(context, Status.DOWN);
            etcd.member(0).restart();
            awaitStatus(context, Status.UP);
        });
    }

    @Test
    void shouldConnectWithTlsFilesOrBundle() throws Exception {
        try (EmbeddedEtcd etcd =
                EmbeddedEtcd.builder().option("auto-tls", "true").start()) {
            Path trusted = Files.writeString(
                    directory.resolve("ca.pem"), etcd.member(0).selfSignedCertificate());
            ApplicationContextRunner bundled = remote(etcd)
                    .withPropertyValues(
                            "cairn.tls.bundle=etcd",
                            "spring.ssl.bundle.pem.etcd.truststore.certificate=file:" + trusted);

            for (var each :
                    List.of(bundled, remote(etcd).withPropertyValues("cairn.tls.trusted-certificates=" + trusted))) {
                each.run(context -> assertThat(context.getBean(EtcdClient.class).put("/a", "1"))
                        .isPositive());
            }
            bundled.withPropertyValues("spring.ssl.bundle.pem.etcd.options.enabled-protocols=TLSv1.3")
                    .run(context -> assertThat(context).getFailure().hasMessageContaining("without options"));
        }
    }

    @Test
    void shouldStartWithoutQuorumAndReportDown() throws Exception {
        try (ServerSocket silentPeer = loopbackSocket()) {
            String cluster = "a=" + freeUri() + ",b=http://127.0.0.1:" + silentPeer.getLocalPort();
            embedded()
                    .withPropertyValues("cairn.node.name=a", "cairn.node.cluster=" + cluster, "cairn.timeout=100ms")
                    .run(context -> {
                        assertThat(context.getBean(EtcdNode.class).name()).isEqualTo("a");
                        assertThat(context.getBean(EtcdNode.class).ready()).isNotDone();
                        assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
                        assertThatThrownBy(
                                        () -> context.getBean(EtcdClient.class).get("/a"))
                                .isInstanceOf(EtcdException.class);
                    });
        }
    }

    @Test
    void shouldReportTheFailureOfARemovedNode() throws Exception {
        URI first = freeUri();
        try (EtcdNode initialMember = EtcdNode.builder()
                .name("a")
                .dataDirectory(directory.resolve("a"))
                .peerUri(first)
                .start()) {
            URI second = freeUri();
            long id = initialMember.addLearner(second);
            embedded()
                    .withPropertyValues(
                            "cairn.node.name=b",
                            "cairn.node.cluster=a=" + first + ",b=" + second,
                            "cairn.node.options.initial-cluster-state=existing")
                    .run(context -> {
                        awaitStatus(context, Status.UP);
                        initialMember.removeMember(id);

                        await().until(() -> health(context).getDetails().containsKey("error"));
                        assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
                    });
        }
    }

    @Test
    void shouldStopUsersBeforeTheClientAndTheNode(EmbeddedEtcd etcd) {
        remote(etcd).withBean(Writer.class).run(context -> assertThat(context).hasNotFailed());
        assertThat(etcd.client().scan(Query.prefix("/")).map(KeyValue::key)).containsExactly("/closed", "/stopped");

        embedded().withBean(Writer.class).run(context -> assertThat(context).hasNotFailed());
        // The second start also shows that the first node has released its directory.
        embedded()
                .run(context -> assertThat(context.getBean(EtcdClient.class)
                                .scan(Query.prefix("/"))
                                .map(KeyValue::key))
                        .containsExactly("/closed", "/stopped"));
    }

    @Test
    void shouldPreferOwnClientAndNameUnusedProperties(EmbeddedEtcd etcd, CapturedOutput log) {
        EtcdClient own = etcd.client();
        remote(etcd)
                .withPropertyValues("cairn.timeout=1s")
                .withBean("cairnClient", EtcdClient.class, () -> own)
                .run(context -> {
                    assertThat(context).getBean(EtcdClient.class).isSameAs(own);
                    awaitStatus(context, Status.UP);
                });

        assertThat(log).contains("[cairn.endpoints, cairn.timeout] do not apply");
    }

    @Test
    void shouldPreferOwnNodeAndNameUnusedProperties(CapturedOutput log) {
        embedded()
                .withPropertyValues("cairn.timeout=30s")
                .withBean(
                        EtcdNode.class,
                        () -> EtcdNode.builder()
                                .dataDirectory(directory.resolve("own"))
                                .start())
                .run(context -> {
                    context.getBean(EtcdClient.class).put("/a", "1");
                    assertThat(context.getBean(EtcdNode.class).client().get("/a"))
                            .isPresent();
                });

        assertThat(directory.resolve("node")).doesNotExist();
        assertThat(log).contains("[cairn.node.*] do not apply");
    }

    @Test
    void shouldTakeOptionsFromTheEnvironmentFirst() {
        Map<String, Object> variables = Map.of("CAIRN_NODE_OPTIONS_MAX_TXN_OPS", "many", "CAIRN_PROFILE", "small");
        embedded()
                .withPropertyValues("cairn.node.options.max-txn-ops=256")
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)))
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll("max-txn-ops", "many"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cairn.endpoints=                                | No etcd is configured
            cairn.timeout=1s                                | No etcd is configured
            cairn.endpoints=ETCD cairn.node.name=a          | Both cairn.endpoints and cairn.node.*
            cairn.node.name=a                               | Set cairn.node.data-directory
            NODE cairn.key-prefix=/a cairn.tls.bundle=b     | [cairn.tls.*, cairn.key-prefix] apply only to a remote
            NODE cairn.follow-members=false                 | [cairn.follow-members] apply only to a remote
            NODE cairn.node.name=a cairn.node.options.name=b | set the same flag
            NODE cairn.node.options.no-such-flag=1          | no-such-flag
            NODE cairn.node.memory-budget=1MB               | at least 32 MiB
            NODE cairn.node.nmae=a                          | cairn.node.nmae
            cairn.endpoints=ETCD cairn.tiemout=1s           | cairn.tiemout
            cairn.endpoints=ETCD cairn.timeout=0            | cairn.timeout must be positive
            cairn.endpoints=ETCD cairn.user=a               | Set both cairn.user and cairn.password
            cairn.endpoints=ETCD cairn.tls.key=a            | Set both cairn.tls.certificate and cairn.tls.key
            cairn.endpoints=ETCD cairn.tls.bundle=a         | Define it under spring.ssl.bundle
            cairn.tls.bundle=a cairn.tls.trusted-certificates=b | not both
            """)
    void shouldFailTheStartWithAdvice(String properties, String advice, EmbeddedEtcd etcd) {
        runner.withPropertyValues(Stream.of(properties.split(" "))
                        .map(each -> each.equals("NODE")
                                ? "cairn.node.data-directory=" + directory
                                : each.replace("ETCD", etcd.clientUri().toString()))
                        .toArray(String[]::new))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(advice));
    }

    @Test
    void shouldNameTheMissingLibraryOfEmbeddedMode() {
        embedded()
                .withClassLoader(new FilteredClassLoader(EtcdNode.class))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("dev.cairn:cairn-embedded"));
    }

    /** A filtered class loader hides classes only from conditions, so this test loads everything anew. */
    @Test
    void shouldRunWithoutTheOptionalLibraries(EmbeddedEtcd etcd) throws Exception {
        List<URL> jars = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (!Path.of(entry)
                    .getFileName()
                    .toString()
                    .matches("(cairn-embedded|micrometer-core|spring-boot-health|spring-integration).*")) {
                jars.add(Path.of(entry).toUri().toURL());
            }
        }
        ClassLoader original = Thread.currentThread().getContextClassLoader();
        try (var loader = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            assertThatThrownBy(() -> loader.loadClass(LockRegistry.class.getName()))
                    .isInstanceOf(ClassNotFoundException.class);
            Thread.currentThread().setContextClassLoader(loader);
            loader.loadClass(PlainApplication.class.getName())
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) new String[] {"--cairn.endpoints=" + etcd.clientUri()});
        } finally {
            Thread.currentThread().setContextClassLoader(original);
        }

        assertThat(etcd.client().get("/plain")).isPresent();
    }

    private ApplicationContextRunner remote(EmbeddedEtcd etcd) {
        return runner.withPropertyValues("cairn.endpoints=" + etcd.clientUri());
    }

    private ApplicationContextRunner embedded() {
        return runner.withPropertyValues("cairn.node.data-directory=" + directory.resolve("node"));
    }

    private static ServerSocket loopbackSocket() throws IOException {
        return new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
    }

    private static URI freeUri() throws IOException {
        try (ServerSocket socket = loopbackSocket()) {
            return URI.create("http://127.0.0.1:" + socket.getLocalPort());
        }
    }

    private static Health health(ApplicationContext context) {
        return context.getBean("etcdHealthIndicator", EtcdHealthIndicator.class).health();
    }

    private static void awaitStatus(ApplicationContext context, Status status) {
        await().atMost(Duration.ofSeconds(30))
                .until(() -> health(context).getStatus().equals(status));
    }

    /** Writes a key at each step of its shutdown. */
    static final class Writer implements SmartLifecycle, AutoCloseable {
        private final EtcdClient client;
        private volatile boolean running;

        Writer(EtcdClient client) {
            this.client = client;
        }

        @Override
        public void start() {
            running = true;
        }

        @Override
        public boolean isRunning() {
            return running;
        }

        @Override
        public void stop() {
            running = false;
            client.put("/stopped", "");
        }

        @Override
        public void close() {
            client.put("/closed", "");
        }
    }
}
