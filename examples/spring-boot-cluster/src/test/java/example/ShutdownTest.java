package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;

/** Starts the application itself, because it looks at the cluster after the application has ended. */
@EtcdTest
class ShutdownTest {
    @Test
    void shouldHandTheLeadOver(EmbeddedEtcd etcd) {
        EtcdClient observer = etcd.client();
        try (var application = SpringApplication.run(
                Application.class,
                "--spring.profiles.active=remote",
                "--cairn.endpoints=" + etcd.clientUri(),
                "--etcd.name=a")) {
            await().until(() -> observer.leader("/coordinator").equals(Optional.of("a")));
        }

        assertThat(observer.leader("/coordinator")).isEmpty();
    }
}
