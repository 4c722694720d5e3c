package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.cairn.embedded.EmbeddedEtcd;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.PutOption;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.inject.Inject;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@QuarkusTest
@QuarkusTestResource(EtcdResource.class)
class ApplicationTest {
    EmbeddedEtcd etcd;

    @Inject
    Client client;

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
    }
}
