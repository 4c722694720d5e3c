package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.micrometer.EtcdMetrics;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.PutOption;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistrar;

@SpringBootTest
class ApplicationTest {
    @TestConfiguration
    static class WithEtcd {
        /** Spring closes it with the context. */
        @Bean
        EmbeddedEtcd etcd() {
            return EmbeddedEtcd.start();
        }

        @Bean
        DynamicPropertyRegistrar etcdProperties(EmbeddedEtcd etcd) {
            return properties -> properties.add("etcd.endpoint", etcd::clientUri);
        }

        /** Optional: etcd's metrics among the application's. */
        @Bean
        EtcdMetrics etcdMetrics(EmbeddedEtcd etcd) {
            return new EtcdMetrics(etcd);
        }
    }

    @Autowired
    EmbeddedEtcd etcd;

    @Autowired
    Client client;

    @Autowired
    MeterRegistry meters;

    @Test
    void shouldEndALoginAfterAnHour() throws Exception {
        ByteSequence key = ByteSequence.from("/logins/ada", UTF_8);
        long lease = client.getLeaseClient().grant(3600).get().getID();
        client.getKVClient()
                .put(
                        key,
                        ByteSequence.EMPTY,
                        PutOption.builder().withLeaseId(lease).build())
                .get();
        assertEquals(1, client.getKVClient().get(key).get().getCount());

        etcd.clock().advance(Duration.ofHours(1));

        assertEquals(0, client.getKVClient().get(key).get().getCount());
        assertEquals(1, meters.get("etcd.mvcc.put").functionCounter().count());
    }
}
