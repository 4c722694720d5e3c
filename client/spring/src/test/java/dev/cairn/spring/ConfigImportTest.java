package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

@EtcdTest(options = "bcrypt-cost=4")
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class ConfigImportTest {
    private static final String IMPORT = "spring.config.import=etcd:";

    @TempDir
    Path directory;

    private static void awaitCurrency(ConfigurableApplicationContext application, String expected) {
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(
                        () -> assertThat(CloudApplication.currency(application)).isEqualTo(expected));
    }

    private static Health health(ConfigurableApplicationContext application) {
        return application.getBean(ConfigHealthIndicator.class).health();
    }

    @Test
    void shouldLetEachContextOfAnImportOnTheCommandLineOverrideTheMoreGeneralOnes(EmbeddedEtcd etcd) {
        List<String> contexts = List.of("shop,dev", "shop", "application,dev", "application");
        contexts.forEach(context -> etcd.client().put("config/" + context + "/shop/currency", context));
        etcd.client().put("config/shop,prod/shop/currency", "of another profile");
        try (var application =
                CloudApplication.start(IMPORT + etcd.clientUris().get(0), "spring.profiles.active=dev")) {
            assertThat(CloudApplication.currency(application)).isEqualTo("shop,dev");
            for (int i = 1; i < contexts.size(); i++) {
                etcd.client().delete("config/" + contexts.get(i - 1) + "/shop/currency");
                awaitCurrency(application, contexts.get(i));
            }
        }
    }

    @Test
    void shouldRefreshWithWholeTransactions(EmbeddedEtcd etcd) {
        try (var application = CloudApplication.start(etcd, IMPORT)) {
            Environment environment = application.getEnvironment();
            List<String> seen = new CopyOnWriteArrayList<>();
            application.addApplicationListener(event -> {
                if (event instanceof EnvironmentChangeEvent) {
                    seen.add(environment.getProperty("a") + "=" + environment.getProperty("b"));
                }
            });
            for (int i = 1; i <= 200; i++) {
                etcd.client().commit(Txn.of(Op.put("config/application/a", "" + i), Op.put("config/shop/b", "" + i)));
            }
            await().until(() -> seen.contains("200=200"));
            assertThat(seen).allMatch(pair -> pair.matches("(\\d+)=\\1"));
        }
    }

    @Test
    void shouldKeepTheLastGoodValuesWhileADocumentIsMalformed(EmbeddedEtcd etcd, CapturedOutput log) {
        etcd.client().put("config/shop/data", "\uFEFFshop:\r\n  currency: €\r\n");
        String yaml = "spring.cloud.etcd.config.format=yaml";
        try (var application = CloudApplication.start(etcd, IMPORT, yaml)) {
            assertThat(CloudApplication.currency(application)).isEqualTo("€");
            etcd.client().put("config/shop/data", "password: [s3cret");
            await().until(() -> log.getAll().contains("The key config/shop/data is not valid YAML"));
            assertThat(application.getEnvironment().getProperty("shop.currency"))
                    .isEqualTo("€");
            assertThat(health(application).getStatus()).isEqualTo(Status.DOWN);
            assertThat(health(application).getDetails().get("error")).asString().contains("config/shop/data");
            assertThatThrownBy(() -> CloudApplication.start(etcd, IMPORT, yaml)).hasMessageContaining("not valid YAML");
            assertThat(log).doesNotContain("s3cret");

            long revision = etcd.client().put("config/shop/data", "shop.currency: CHF");
            awaitCurrency(application, "CHF");
            await().until(() -> health(application).getStatus().equals(Status.UP));
            assertThat(health(application).getDetails()).containsEntry("revision", revision);
        }
        etcd.client().put("config/shop/data", "\uFEFFshop.currency=€\r\nshop.limit=1");
        etcd.client().put("config/shop/shop/limit", "2");
        try (var application = CloudApplication.start(etcd, IMPORT, "spring.cloud.etcd.config.format=properties")) {
            assertThat(CloudApplication.currency(application)).isEqualTo("€");
            assertThat(application.getEnvironment().getProperty("shop.limit")).isEqualTo("2");
        }
    }

    @Test
    void shouldStartWithoutTheClusterOnlyIfTheImportIsOptional(EmbeddedEtcd etcd, CapturedOutput log) {
        etcd.client().put("config/shop/shop.currency", "EUR");
        etcd.member(0).kill();
        assertThatThrownBy(() -> CloudApplication.start(etcd, IMPORT, "cairn.timeout=200ms"))
                .isInstanceOf(SetupException.class);
        assertThat(log).contains("APPLICATION FAILED TO START", "optional:etcd:");

        try (var application =
                CloudApplication.start(etcd, "spring.config.import=optional:etcd:", "cairn.timeout=1s")) {
            assertThat(CloudApplication.currency(application)).isEmpty();
            assertThat(health(application).getStatus()).isEqualTo(Status.DOWN);
            etcd.member(0).restart();
            awaitCurrency(application, "EUR");

            etcd.member(0).kill();
            application.getBean(ContextRefresher.class).refresh();
            assertThat(application.getEnvironment().getProperty("shop.currency"))
                    .isEqualTo("EUR");
        }
    }

    @Test
    void shouldImportFromAnEmbeddedMemberAndFollowANewPassword() throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "first\n");
        String[] properties = {
            IMPORT,
            "cairn.node.data-directory=" + directory.resolve("data"),
            "cairn.node.options.bcrypt-cost=4",
            "cairn.user=root",
            "cairn.password-file=" + password
        };
        try (var application = CloudApplication.start(properties)) {
            EtcdClient client = application.getBean(EtcdClient.class);
            client.admin().addUser("root", "first");
            client.admin().grantRole("root", "root");
            client.admin().enableAuth();
            client.admin().changePassword("root", "second");
            Files.writeString(password, "second\r\n");
            client.put("config/shop/shop/currency", "EUR");
            awaitCurrency(application, "EUR");
        }
        try (var application = CloudApplication.start(properties)) {
            assertThat(CloudApplication.currency(application)).isEqualTo("EUR");
        }
    }

    @Test
    void shouldPutTheContextsOfProfilesAboveTheFilesOfProfiles(EmbeddedEtcd etcd) throws IOException {
        Files.writeString(directory.resolve("application.properties"), IMPORT);
        Files.writeString(directory.resolve("application-prod.properties"), "a=file\nb=file");
        etcd.client().put("config/application,prod/a", "profile");
        List.of("a", "b", "c").forEach(name -> etcd.client().put("config/shop/" + name, "own"));
        try (var application = CloudApplication.start(
                etcd, "spring.config.location=" + directory + "/", "spring.profiles.active=prod")) {
            assertThat(application.getEnvironment().resolvePlaceholders("${a} ${b} ${c}"))
                    .isEqualTo("profile file own");
        }
    }

    @Test
    void shouldLogTheStartOfAnEmbeddedMember(CapturedOutput log) {
        CloudApplication.start(IMPORT, "cairn.node.data-directory=" + directory, "logging.level.dev.cairn=INFO")
                .close();
        assertThat(log).contains("starting local member");
    }

    @Test
    void shouldDoNothingIfItIsDisabled(EmbeddedEtcd etcd) {
        etcd.client().put("config/shop/shop/currency", "EUR");
        try (var application = CloudApplication.start(
                etcd, IMPORT, "spring.cloud.etcd.enabled=false", "spring.cloud.etcd.discovery.port=8080")) {
            assertThat(CloudApplication.currency(application)).isEmpty();
            assertThat(application.getBeanNamesForType(EtcdClient.class)).isEmpty();
            assertThat(etcd.client().count(KeyRange.prefix("services/"))).isZero();
        }
    }

    @Test
    void shouldRefuseSettingsThatWouldHaveNoEffect(EmbeddedEtcd etcd) throws IOException {
        assertThatThrownBy(() -> CloudApplication.start(etcd, IMPORT, "spring.cloud.etcd.config.fromat=yaml"))
                .hasStackTraceContaining("fromat");

        assertThatThrownBy(() -> CloudApplication.start(etcd, IMPORT + "/one,etcd:/two"))
                .hasMessageContaining("other contexts");
        assertThatThrownBy(() -> CloudApplication.start(etcd, IMPORT, "spring.cloud.etcd.config.prefixes="))
                .isInstanceOf(SetupException.class);
        assertThatThrownBy(() -> CloudApplication.start(IMPORT, "cairn.endpoints=ftp://a"))
                .isInstanceOf(SetupException.class);
        assertThatThrownBy(() -> CloudApplication.start(
                        etcd, IMPORT, "cairn.tls.trusted-certificates=" + directory.resolve("none")))
                .isInstanceOf(SetupException.class);

        Files.writeString(directory.resolve("application.properties"), IMPORT);
        Files.writeString(directory.resolve("application-prod.properties"), "cairn.key-prefix=/prod/");
        assertThatThrownBy(() -> CloudApplication.start(
                        etcd, "spring.config.location=" + directory + "/", "spring.profiles.active=prod"))
                .hasMessageContaining("imported with other values");
    }
}
