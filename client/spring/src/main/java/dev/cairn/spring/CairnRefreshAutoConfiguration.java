package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.refresh.ConfigDataContextRefresher;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.cloud.util.ConditionalOnBootstrapDisabled;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.PropertySource;

/** Follows the imported configuration, if the application has Spring Cloud's {@link ContextRefresher}. Stateless. */
@AutoConfiguration(beforeName = "org.springframework.cloud.autoconfigure.RefreshAutoConfiguration")
@ConditionalOnClass(ContextRefresher.class)
@ConditionalOnBooleanProperty(name = "spring.cloud.refresh.enabled", matchIfMissing = true)
@Conditional(ConfigImport.IsActive.class)
@PropertySource("classpath:dev/cairn/spring/refresh.properties")
public final class CairnRefreshAutoConfiguration {
    CairnRefreshAutoConfiguration() {}

    @Bean
    TypeCheck cairnTypeCheck(ConfigurableApplicationContext application) {
        return new TypeCheck(application);
    }

    /** A client that the application declares itself may have another cluster or prefix than the import. */
    @Bean
    ConfigRefresher cairnConfigRefresher(ConfigurableApplicationContext application, TypeCheck types) {
        ConfigImport imported = ConfigImport.of(application.getEnvironment()).orElseThrow();
        boolean isShared = CairnAutoConfiguration.declaresClient(application.getBeanFactory());
        if (isShared) {
            application.getBeanFactory().registerDependentBean(CairnAutoConfiguration.CLIENT, "cairnConfigRefresher");
        }
        EtcdClient client =
                isShared ? application.getBean(CairnAutoConfiguration.CLIENT, EtcdClient.class) : imported.connect();
        return new ConfigRefresher(imported, client, !isShared, types);
    }

    @Bean
    ConfigWatch cairnConfigWatch(ConfigRefresher refresher, ObjectProvider<ContextRefresher> spring) {
        return new ConfigWatch(refresher, () -> spring.getObject().refresh());
    }

    @Bean
    RouteFailures cairnRouteFailures(ConfigRefresher refresher) {
        return new RouteFailures(refresher.imported);
    }

    /** Takes the place of Spring Cloud's bean, so that a refresh by the actuator or a bus goes the same way. */
    @Bean
    @ConditionalOnMissingBean(ContextRefresher.class)
    @ConditionalOnBootstrapDisabled
    ConfigDataContextRefresher cairnContextRefresher(
            ConfigurableApplicationContext application,
            RefreshScope scope,
            RefreshAutoConfiguration.RefreshProperties properties,
            ConfigRefresher refresher) {
        return new ConfigDataContextRefresher(application, scope, properties) {
            // The refresher has the lock. Taking this object's lock first would reverse the order of a change of keys.
            @Override
            @SuppressWarnings("UnsynchronizedOverridesSynchronized")
            public Set<String> refresh() {
                return refresher.refresh(super::refresh);
            }

            @Override
            @SuppressWarnings("UnsynchronizedOverridesSynchronized")
            public Set<String> refreshEnvironment() {
                return refresher.refresh(super::refreshEnvironment);
            }
        };
    }
}
