package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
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
            EtcdClient client,
            ConfigurableEnvironment environment,
            ObjectProvider<ContextRefresher> refresher,
            ObjectProvider<RefreshScope> scope) {
        return new ConfigRefresher(client, environment, () -> {
            try {
                refresher.getObject().refresh();
            } catch (BeansException e) {
                // One bean has refused its value. The environment has changed, so the others must follow.
                scope.ifAvailable(RefreshScope::refreshAll);
                throw e;
            }
        });
    }
}
