package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.ConfigurableEnvironment;

/** Follows the imported configuration, if the application has Spring Cloud's {@link ContextRefresher}. Stateless. */
@AutoConfiguration
@ConditionalOnClass(ContextRefresher.class)
@PropertySource("classpath:dev/cairn/spring/refresh.properties")
public final class CairnRefreshAutoConfiguration {
    CairnRefreshAutoConfiguration() {}

    @Bean
    @ConditionalOnBooleanProperty(name = "spring.cloud.refresh.enabled", matchIfMissing = true)
    ConfigRefresher cairnConfigRefresher(
            EtcdClient client, ConfigurableEnvironment environment, ObjectProvider<ContextRefresher> refresher) {
        return new ConfigRefresher(
                client, environment, () -> refresher.getObject().refresh());
    }
}
