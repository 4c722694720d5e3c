package dev.cairn.spring;

import dev.cairn.embedded.EmbeddedEtcd;
import java.net.URI;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;

/** An application with all auto-configurations on the class path, and one bean that follows its properties. */
@SpringBootConfiguration
@EnableAutoConfiguration
@EnableConfigurationProperties(CloudApplication.Shop.class)
class CloudApplication {
    @ConfigurationProperties("shop")
    public static class Shop {
        private volatile String currency = "";

        public String getCurrency() {
            return currency;
        }

        public void setCurrency(String currency) {
            this.currency = currency;
        }
    }

    static ConfigurableApplicationContext start(EmbeddedEtcd etcd, String... properties) {
        return start(etcd, CloudApplication.class, properties);
    }

    /** @param beans a further configuration */
    static ConfigurableApplicationContext start(EmbeddedEtcd etcd, Class<?> beans, String... properties) {
        String endpoints = etcd.clientUris().stream().map(URI::toString).collect(Collectors.joining(","));
        return start(beans, Stream.concat(Stream.of("cairn.endpoints=" + endpoints), Stream.of(properties)));
    }

    static ConfigurableApplicationContext start(String... properties) {
        return start(CloudApplication.class, Stream.of(properties));
    }

    private static ConfigurableApplicationContext start(Class<?> beans, Stream<String> properties) {
        return new SpringApplicationBuilder(CloudApplication.class, beans)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.application.name=shop",
                        "spring.cloud.consul.enabled=false",
                        "spring.cloud.etcd.discovery.hostname=127.0.0.1",
                        "spring.cloud.etcd.discovery.shutdown-delay=0")
                .run(properties.map(property -> "--" + property).toArray(String[]::new));
    }

    static String currency(ConfigurableApplicationContext application) {
        return application.getBean(Shop.class).getCurrency();
    }
}
