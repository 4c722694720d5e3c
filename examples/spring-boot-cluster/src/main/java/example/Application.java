package example;

import dev.cairn.embedded.EtcdNode;
import dev.cairn.micrometer.EtcdMetrics;
import java.net.URI;
import java.nio.file.Path;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;

/** One of three instances of a service that carry their own etcd. */
@SpringBootApplication
@EnableScheduling
public class Application {
    /** Spring closes it with the context. It starts although the other instances do not run yet. */
    @Bean
    EtcdNode etcdNode(
            @Value("${etcd.name}") String name,
            @Value("${etcd.directory}") Path directory,
            @Value("${etcd.cluster}") String cluster,
            @Value("${etcd.client-uri}") URI clientUri) {
        EtcdNode node = EtcdNode.builder()
                .name(name)
                .dataDirectory(directory)
                .cluster(cluster)
                .clientUri(clientUri)
                .autoRepair(true)
                .start();
        // The service is of no use without its store. Its supervisor starts it again.
        node.addFailureListener(failure -> System.exit(1));
        return node;
    }

    @Bean
    EtcdMetrics etcdMetrics(EtcdNode node) {
        return new EtcdMetrics(node);
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Application.class, arguments);
    }
}
