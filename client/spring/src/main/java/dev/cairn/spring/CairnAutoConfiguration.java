package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.micrometer.EtcdClientMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Declares one {@link EtcdClient}: of a remote cluster if {@code cairn.endpoints} is set, or of an embedded member if
 * {@code cairn.node.*} is. It adds a health indicator, metrics and a lock registry if their libraries are present. A
 * bean of the application replaces the starter's bean of the same type. No bean waits for a quorum. Stateless.
 *
 * <p>The order at shutdown follows from the dependencies. Spring stops all lifecycle beans first, and then closes each
 * bean before those that were injected into it.
 */
@AutoConfiguration
@Conditional(BootVersion.StarterCheck.class)
@ConditionalOnBooleanProperty(name = CloudProperties.ENABLED, matchIfMissing = true)
@EnableConfigurationProperties(CairnProperties.class)
@Import(NodeConfiguration.class)
public final class CairnAutoConfiguration {
    static final String CLIENT = "cairnClient";
    static final String NODE = "cairnNode";
    private static final String LOCK_REGISTRY = "cairnLockRegistry";

    CairnAutoConfiguration() {}

    @Bean
    static BeanFactoryPostProcessor cairnPropertyNamesCheck(Environment environment) {
        return _ -> {
            Binder binder = Binder.get(environment);
            PropertyNames.check(binder);
            PropertyNames.warningOfConsul(binder).ifPresent(CairnAutoConfiguration::warn);
        };
    }

    /** Spring reads the imported configuration first, so this bean exists only if there is no node. */
    @Bean(CLIENT)
    @Lazy(false)
    @ConditionalOnMissingBean
    EtcdClient remoteClient(CairnProperties properties, ObjectProvider<SslBundles> bundles, Environment environment) {
        return Clients.connect(properties, bundles::getIfAvailable, Clients.credentials(environment));
    }

    /** Fails the start if the application would use another cluster than the one that has configured it. */
    @Bean
    SmartInitializingSingleton cairnImportCheck(CairnProperties properties, ConfigurableEnvironment environment) {
        return () -> ConfigImport.of(environment).ifPresent(imported -> imported.requireSameCluster(properties));
    }

    /**
     * Warns of properties that no bean uses. They are no error, because tests replace beans and keep the application's
     * properties.
     */
    @Bean
    SmartInitializingSingleton cairnUnusedPropertiesWarning(
            CairnProperties properties, ConfigurableListableBeanFactory beans) {
        return () -> {
            List<String> unused = new ArrayList<>();
            if (!isDeclaredBy(beans, CLIENT, CairnAutoConfiguration.class)) {
                unused.addAll(properties.remoteNames());
                if (!isDeclaredBy(beans, CLIENT, NodeConfiguration.class)) {
                    unused.addAll(properties.clientNames());
                }
            }
            if (properties.node() != null && !isDeclaredBy(beans, NODE, NodeConfiguration.class)) {
                unused.add("cairn.node.*");
            }
            if (!unused.isEmpty()) {
                warn("The properties " + unused
                        + " do not apply to the application's own EtcdClient or EtcdNode bean.");
            }
            if (properties.lockPrefix() != null && !isDeclaredBy(beans, LOCK_REGISTRY, LockConfiguration.class)) {
                warn("cairn.lock-prefix has no effect, because spring-integration-core is missing or the application"
                        + " has its own LockRegistry bean.");
            }
        };
    }

    /** Whether the client is the one that the properties describe. */
    static boolean declaresClient(ConfigurableListableBeanFactory beans) {
        return isDeclaredBy(beans, CLIENT, CairnAutoConfiguration.class)
                || (isDeclaredBy(beans, NODE, NodeConfiguration.class)
                        && isDeclaredBy(beans, CLIENT, NodeConfiguration.class));
    }

    private static boolean isDeclaredBy(ConfigurableListableBeanFactory beans, String bean, Class<?> configuration) {
        return beans.containsBeanDefinition(bean)
                && configuration.getName().equals(beans.getBeanDefinition(bean).getFactoryBeanName());
    }

    private static void warn(String message) {
        LoggerFactory.getLogger(CairnAutoConfiguration.class).warn(message);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
    @ConditionalOnEnabledHealthIndicator("etcd")
    static final class HealthConfiguration {
        @Bean
        @Lazy(false)
        @ConditionalOnMissingBean(name = "etcdHealthIndicator")
        EtcdHealthIndicator etcdHealthIndicator(EtcdClient client, ObjectProvider<NodeFailures> failures) {
            EtcdHealthIndicator indicator = new EtcdHealthIndicator(client);
            failures.ifAvailable(node -> node.addListener(indicator::nodeFailed));
            return indicator;
        }

        @Bean
        @Conditional(ConfigImport.IsActive.class)
        @ConditionalOnEnabledHealthIndicator("etcd-config")
        ConfigHealthIndicator etcdConfigHealthIndicator(ConfigurableEnvironment environment) {
            return new ConfigHealthIndicator(ConfigImport.of(environment).orElseThrow());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    @ConditionalOnMissingBean(LockRegistry.class)
    static final class LockConfiguration {
        @Bean(LOCK_REGISTRY)
        @Conditional(BootVersion.LockRegistryCheck.class)
        LockRegistry<Lock> lockRegistry(EtcdClient client, CairnProperties properties) {
            return new EtcdLockRegistry(client, Objects.requireNonNullElse(properties.lockPrefix(), "/locks/"));
        }
    }

    /** Binds the client's metrics, unless the application has a binder of its own. */
    @Configuration(proxyBeanMethods = false)
    @Lazy(false)
    @ConditionalOnClass(MeterRegistry.class)
    static final class MetricsConfiguration implements SmartInitializingSingleton, AutoCloseable {
        private final ConfigurableListableBeanFactory beans;
        private volatile @Nullable EtcdClientMetrics metrics;

        MetricsConfiguration(ConfigurableListableBeanFactory beans) {
            this.beans = beans;
        }

        @Override
        public void afterSingletonsInstantiated() {
            ConfigImport.of(beans.getBean(ConfigurableEnvironment.class))
                    .filter(imported -> !imported.contexts.isEmpty())
                    .ifPresent(imported ->
                            beans.getBeanProvider(MeterRegistry.class).ifUnique(new ConfigMeters(imported)::bindTo));
            if (beans.getBeanNamesForType(EtcdClientMetrics.class).length == 0) {
                beans.getBeanProvider(MeterRegistry.class)
                        .ifUnique(registry ->
                                beans.getBeanProvider(EtcdClient.class).ifUnique(client -> bind(client, registry)));
            }
        }

        private void bind(EtcdClient client, MeterRegistry registry) {
            if (hasStatistics(client)) {
                EtcdClientMetrics bound = new EtcdClientMetrics(client);
                bound.bindTo(registry);
                metrics = bound;
            }
        }

        /** In a test, the client may be a mock or a fake. */
        private static boolean hasStatistics(EtcdClient client) {
            try {
                return client.statistics() != null;
            } catch (UnsupportedOperationException e) {
                return false;
            }
        }

        @Override
        public void close() {
            EtcdClientMetrics bound = metrics;
            if (bound != null) {
                bound.close();
            }
        }
    }
}
