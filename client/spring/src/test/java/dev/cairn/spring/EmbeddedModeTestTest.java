package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdNode;
import dev.cairn.junit5.EtcdTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;

/** An application that normally runs a member of its own uses the cluster of the test instead. */
@EtcdTest
@SpringBootTest(classes = PlainApplication.class, properties = "cairn.node.data-directory=target/unused.etcd")
class EmbeddedModeTestTest {
    @Test
    void shouldReplaceTheMemberByTheClusterOfTheTest(EmbeddedEtcd etcd, @Autowired ApplicationContext application) {
        application.getBean(EtcdClient.class).put("/sold", "1");

        assertThat(etcd.client().get("/sold")).isPresent();
        assertThat(application.getBeanNamesForType(EtcdNode.class)).isEmpty();
    }
}
