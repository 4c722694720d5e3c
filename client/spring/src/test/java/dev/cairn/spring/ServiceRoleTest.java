package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdAdmin;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;

/** Goal: the role in the manual is enough for a service, its loss shows, and no secret reaches a log. */
@EtcdTest(options = "bcrypt-cost=4")
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class ServiceRoleTest {
    private static final String SECRET = "Marked5ecret";
    private static final Pattern GRANT = Pattern.compile("etcdctl role grant-permission shop (\\w+) +(\\S+) +--prefix");
    private static final String[] SERVICE = {
        "spring.config.import=etcd:",
        "spring.profiles.active=prod,eu",
        "spring.cloud.etcd.discovery.port=8080",
        "cairn.user=shop",
        "cairn.password=" + SECRET
    };

    private static EtcdAdmin createUsers(EtcdClient client) throws IOException {
        EtcdAdmin admin = client.admin();
        admin.addRole("shop");
        String manual = Files.readString(Path.of("../../docs/develop/spring-cloud.md"));
        for (MatchResult grant : GRANT.matcher(manual).results().toList()) {
            EtcdAdmin.Access access =
                    EtcdAdmin.Access.valueOf(grant.group(1).replace("dw", "d_w").toUpperCase(Locale.ROOT));
            admin.grantPermission("shop", KeyRange.prefix(grant.group(2)), access);
        }
        admin.addUser("shop", SECRET);
        admin.grantRole("shop", "shop");
        admin.addUser("root", SECRET);
        admin.grantRole("root", "root");
        admin.enableAuth();
        return client.as("root", SECRET).admin();
    }

    @Test
    void shouldDoAllThatAServiceDoesAndReportALostPermission(EmbeddedEtcd etcd) throws Exception {
        EtcdAdmin root = createUsers(etcd.client());
        try (var application = CloudApplication.start(etcd, SERVICE)) {
            EtcdClient client = application.getBean(EtcdClient.class);
            assertThat(client.update("/shop/sold", _ -> "1").value()).isEqualTo("1");
            assertThat(client.compute("/shop/sold", _ -> Optional.empty())).isEmpty();
            Lock lock = application.getBean(EtcdLockRegistry.class).obtain("report");
            lock.lock();
            lock.unlock();
            assertThat(application.getBean(DiscoveryClient.class).getInstances("shop"))
                    .hasSize(1);
            assertThatThrownBy(() -> client.get("config/shop-admin/password")).isInstanceOf(EtcdException.class);

            ConfigHealthIndicator health = application.getBean(ConfigHealthIndicator.class);
            root.revokePermission("shop", KeyRange.prefix("config/shop/"));
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> String.valueOf(health.health().getDetails().get("error"))
                            .contains("permission denied"));
            root.grantPermission("shop", KeyRange.prefix("config/shop/"), EtcdAdmin.Access.READ);
            etcd.client().as("root", SECRET).put("config/shop/shop/currency", "EUR");
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> health.health().getStatus().equals(Status.UP)
                            && CloudApplication.currency(application).equals("EUR"));

            root.revokePermission("shop", KeyRange.prefix("services/shop/"));
            assertThatThrownBy(() -> CloudApplication.start(etcd, SERVICE))
                    .hasStackTraceContaining("cannot be registered");
        }
    }

    /** The member runs in this JVM too, so its log is in the output. */
    @Test
    void shouldLogNoSecretAtAnyLevel(EmbeddedEtcd etcd, CapturedOutput log) throws IOException {
        EtcdClient root = EtcdClient.builder()
                .endpoints(etcd.clientUri().toString())
                .user("root", SECRET)
                .connect();
        EtcdAdmin admin = createUsers(etcd.client());
        try (root;
                var application = start(etcd, "spring.cloud.etcd.config.format=yaml")) {
            // The member learns of a new level a moment later.
            await().until(() -> root.put("/other", "") > 0 && log.getAll().contains("DEBUG RequestStatsLog"));
            admin.changePassword("shop", SECRET);
            application.getBean(EtcdClient.class).update("/shop/key", _ -> SECRET);
            root.commit(Txn.when(Compare.hasValue("/shop/key", SECRET)).then(Op.put("/shop/key", SECRET)));
            assertThat(root.get("/shop/key")).isPresent();
            for (String malformed : List.of("!%s x", "*%s", "!!int %s", "[%s", "{%1$s: 1, %1$s: 2}")) {
                root.put("config/shop/data", "password: " + malformed.formatted(SECRET));
                assertThatThrownBy(application.getBean(ContextRefresher.class)::refresh)
                        .hasMessageContaining("not valid YAML");
            }
            for (String wrong : List.of(
                    "cairn.pasword=",
                    "spring.cloud.etcd.config.acl-token=",
                    "cairn.password-file=",
                    "cairn.user=none")) {
                String property = wrong.endsWith("=") ? wrong + SECRET : wrong;
                assertThatThrownBy(() -> start(etcd, property)).isInstanceOf(RuntimeException.class);
            }
        } finally {
            LoggingSystem.get(getClass().getClassLoader()).setLogLevel("dev.cairn", null);
        }
        assertThat(log.getAll())
                .doesNotContain(SECRET, HexFormat.of().formatHex(SECRET.getBytes(StandardCharsets.UTF_8)))
                .doesNotContainPattern("[A-Za-z]{16}\\.\\d+\\b");
    }

    private static ConfigurableApplicationContext start(EmbeddedEtcd etcd, String property) {
        String name = property.substring(0, property.indexOf('=') + 1);
        return CloudApplication.start(
                etcd,
                Stream.concat(
                                Stream.of(SERVICE).filter(each -> !each.startsWith(name)),
                                Stream.of(property, "logging.level.dev.cairn=TRACE"))
                        .toArray(String[]::new));
    }
}
