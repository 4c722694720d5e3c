package example;

import static org.awaitility.Awaitility.await;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.ActiveProfiles;

/** Runs the application with the profile "remote", against a cluster in the JVM of the test. */
@EtcdTest
@SpringBootTest(properties = "etcd.name=a")
@ActiveProfiles("remote")
class ApplicationTest {
    @Test
    void shouldLeadAndCount(EmbeddedEtcd etcd, @Autowired HealthIndicator etcdHealthIndicator) {
        await().until(() -> etcdHealthIndicator.health().getStatus().equals(Status.UP));
        await().until(() -> etcd.client().leader("/coordinator").equals(Optional.of("a")));
        await().until(() -> etcd.client().get("/counter").isPresent());
    }
}
