package consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import org.junit.jupiter.api.Test;

@EtcdTest(members = 3)
class AnnotationTest {
    @Test
    void shouldWorkWithJunit5(EmbeddedEtcd etcd) {
        assertThat(etcd.followers()).hasSize(2);
    }
}
