package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.registry.HealthContributorRegistry;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Flux;

/** Registers the application and finds others, if it has Spring Cloud's {@link DiscoveryClient}. Stateless. */
@AutoConfiguration(
        beforeName = {
            "org.springframework.cloud.client.CommonsClientAutoConfiguration",
            "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration",
            "org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration",
            "org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration"
        })
@ConditionalOnClass(DiscoveryClient.class)
@ConditionalOnBooleanProperty(
        name = {"spring.cloud.discovery.enabled", CloudProperties.ENABLED, DiscoveryProperties.PREFIX + ".enabled"},
        matchIfMissing = true)
@EnableConfigurationProperties(DiscoveryProperties.class)
@PropertySource("classpath:dev/cairn/spring/discovery.properties")
public final class CairnDiscoveryAutoConfiguration {
    private static final String REGISTRY = CloudProperties.PREFIX + ".service-registry";

    CairnDiscoveryAutoConfiguration() {}

    @Bean
    @ConditionalOnBooleanProperty(name = "spring.cloud.discovery.blocking.enabled", matchIfMissing = true)
    EtcdDiscoveryClient etcdDiscoveryClient(
            EtcdClient client, DiscoveryProperties properties, ApplicationEventPublisher events) {
        return new EtcdDiscoveryClient(client, properties, events);
    }

    @Bean
    @ConditionalOnBooleanProperty(
            name = {"spring.cloud.service-registry.enabled", REGISTRY + ".enabled"},
            matchIfMissing = true)
    EtcdServiceRegistry etcdServiceRegistry(EtcdClient client, DiscoveryProperties properties) {
        return new EtcdServiceRegistry(client, properties.prefix());
    }

    @Bean
    @ConditionalOnMissingBean
    Registration etcdRegistration(
            DiscoveryProperties properties, Environment environment, ObjectProvider<InetUtils> network) {
        return new OwnRegistration(properties, environment, SingletonSupplier.of(() -> {
            InetUtils.HostInfo machine = network.getObject().findFirstNonLoopbackHostInfo();
            return properties.preferIpAddress() ? machine.getIpAddress() : machine.getHostname();
        })::obtain);
    }

    @Bean
    @ConditionalOnBooleanProperty(
            name = {
                "spring.cloud.service-registry.enabled",
                "spring.cloud.service-registry.auto-registration.enabled",
                REGISTRY + ".enabled",
                REGISTRY + ".auto-registration.enabled",
                DiscoveryProperties.PREFIX + ".lifecycle.enabled",
                DiscoveryProperties.PREFIX + ".register"
            },
            matchIfMissing = true)
    AutoRegistration etcdAutoRegistration(
            EtcdServiceRegistry registry,
            Registration own,
            DiscoveryProperties properties,
            ObjectProvider<HealthCheck.Probe> probe,
            ApplicationEventPublisher events) {
        return new AutoRegistration(registry, own, properties, probe.getIfAvailable(() -> Optional::empty), events);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthContributorRegistry.class)
    @ConditionalOnBooleanProperty(
            name = {
                DiscoveryProperties.PREFIX + ".register-health-check",
                DiscoveryProperties.PREFIX + ".heartbeat.use-actuator-health"
            },
            matchIfMissing = true)
    static final class HealthConfiguration {
        /** The indicators are looked up late, because they may depend on the registration. */
        @Bean
        DeferredProbe etcdHealthProbe(BeanFactory beans, DiscoveryProperties properties) {
            return new DeferredProbe(SingletonSupplier.of(
                    () -> IndicatorProbe.of(beans, properties.heartbeat().actuatorHealthGroup())));
        }

        record DeferredProbe(SingletonSupplier<IndicatorProbe> probe)
                implements HealthCheck.Probe, SmartInitializingSingleton {
            @Override
            public void afterSingletonsInstantiated() {
                probe.obtain();
            }

            @Override
            public Optional<String> complaint() {
                return probe.obtain().complaint();
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Flux.class)
    @ConditionalOnBooleanProperty(name = "spring.cloud.discovery.reactive.enabled", matchIfMissing = true)
    static final class ReactiveConfiguration {
        @Bean
        EtcdReactiveDiscoveryClient etcdReactiveDiscoveryClient(
                EtcdClient client, DiscoveryProperties properties, ApplicationEventPublisher events) {
            return new EtcdReactiveDiscoveryClient(new EtcdDiscoveryClient(client, properties, events));
        }
    }
}
