package example;

import dev.cairn.embedded.EtcdNode;
import dev.cairn.micrometer.EtcdMetrics;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;
import org.springframework.scheduling.annotation.EnableScheduling;

/**
 * One of three instances of a service that carry their own etcd. The starter creates the node and its client from
 * {@code application.properties}.
 */
@SpringBootApplication
@EnableScheduling
public class Application {
    /** The service is of no use without its store. Its supervisor starts it again. */
    @Bean
    @Profile("!remote")
    ApplicationRunner exitWhenTheNodeFails(EtcdNode node) {
        return arguments -> node.addFailureListener(failure -> System.exit(1));
    }

    @Bean
    @Profile("!remote")
    EtcdMetrics etcdMetrics(EtcdNode node) {
        return new EtcdMetrics(node);
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Application.class, arguments);
    }
}
