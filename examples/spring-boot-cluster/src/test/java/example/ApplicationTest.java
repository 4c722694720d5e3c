package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs the application with the profile "remote", against a cluster in the JVM of the test. */
@EtcdTest
class ApplicationTest {
    @Test
    void shouldCountAndHandTheLeadOverAtShutdown(EmbeddedEtcd etcd) {
        EtcdClient observer = etcd.client();
        try (ConfigurableApplicationContext application = SpringApplication.run(
                Application.class,
                "--spring.profiles.active=remote",
                "--cairn.endpoints=" + etcd.clientUri(),
                "--etcd.name=a")) {
            HealthIndicator health = application.getBean("etcdHealthIndicator", HealthIndicator.class);

            await().until(() -> health.health().getStatus().equals(Status.UP));
            await().until(() -> observer.leader("/coordinator").equals(Optional.of("a")));
            await().until(() -> observer.get("/counter").isPresent());
        }

        assertThat(observer.leader("/coordinator")).isEmpty();
    }
}
