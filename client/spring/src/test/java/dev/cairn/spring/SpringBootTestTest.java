package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** The two annotations work together without further set-up. */
@EtcdTest
@SpringBootTest(classes = CloudApplication.class, properties = "spring.config.import=etcd:")
class SpringBootTestTest {
    @Test
    void shouldGiveTheApplicationAndTheTestOneCluster(
            EmbeddedEtcd etcd, @Autowired EtcdClient client, @Autowired CloudApplication.Shop shop) {
        etcd.client().put("config/application/shop/currency", "EUR");

        assertThat(client.get("config/application/shop/currency")).isPresent();
        await().until(() -> shop.getCurrency().equals("EUR"));
    }
}
