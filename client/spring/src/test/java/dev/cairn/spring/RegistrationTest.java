package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.annotation.Bean;

/** Goal: an instance is offered exactly while it is ready and healthy, whatever becomes of the store. */
@EtcdTest
@Timeout(120)
class RegistrationTest {
    private static final String DISCOVERY = DiscoveryProperties.PREFIX + ".";
    private static final String PORT = DISCOVERY + "port=8080";
    private static final String OFTEN = DISCOVERY + "health-check-interval=20ms";

    static class Database implements HealthIndicator {
        final AtomicInteger checks = new AtomicInteger();
        volatile Supplier<Status> status = () -> Status.UP;

        @Override
        public Health health() {
            checks.incrementAndGet();
            return Health.status(status.get()).build();
        }

        /** Returns when the registration has acted on a check that began after this call. */
        void awaitChecks() {
            int before = checks.get();
            await().until(() -> checks.get() > before + 1);
        }
    }

    static class Beans {
        @Bean
        Database database() {
            return new Database();
        }

        @Bean
        ApplicationRunner warmUp(EtcdClient client) {
            return _ -> assertThat(client.count(KeyRange.prefix("services/"))).isZero();
        }
    }

    private static boolean isOffered(EmbeddedEtcd etcd) {
        return etcd.client().count(KeyRange.prefix("services/shop/")) == 1;
    }

    @Test
    void shouldLeaveAndReturnWithItsReadinessAndHealth(EmbeddedEtcd etcd) {
        try (var application =
                CloudApplication.start(etcd, Beans.class, PORT, OFTEN, DISCOVERY + "health-check-timeout=2s")) {
            await().until(() -> isOffered(etcd));
            AvailabilityChangeEvent.publish(application, ReadinessState.REFUSING_TRAFFIC);
            await().until(() -> !isOffered(etcd));
            AvailabilityChangeEvent.publish(application, ReadinessState.ACCEPTING_TRAFFIC);
            await().until(() -> isOffered(etcd));

            Database database = application.getBean(Database.class);
            CompletableFuture<Status> hanging = new CompletableFuture<>();
            for (Supplier<Status> sick : List.<Supplier<Status>>of(
                    () -> Status.DOWN, Optional.<Status>empty()::orElseThrow, hanging::join)) {
                database.status = sick;
                await().until(() -> !isOffered(etcd));
                database.status = () -> Status.UP;
                await().until(() -> isOffered(etcd));
            }
            hanging.complete(Status.UP);
        }
    }

    @Test
    void shouldListTwoInstancesWithOneId(EmbeddedEtcd etcd) {
        String id = DISCOVERY + "instance-id=shop-8080";
        try (var _ = CloudApplication.start(etcd, PORT, id);
                var second = CloudApplication.start(etcd, DISCOVERY + "port=8081", id)) {
            assertThat(second.getBean(DiscoveryClient.class).getInstances("shop"))
                    .extracting(instance -> instance.getInstanceId() + " " + instance.getPort())
                    .containsExactly("shop-8080 8080", "shop-8080 8081");
        }
    }

    /** A gateway makes a host of each name, and a host has no underscore. */
    @Test
    void shouldNameAServiceSoThatAGatewayCanCallIt(EmbeddedEtcd etcd) {
        try (var application = CloudApplication.start(etcd, PORT, DISCOVERY + "service-name=my_shop")) {
            DiscoveryClient discovery = application.getBean(DiscoveryClient.class);
            assertThat(discovery.getServices()).containsExactly("my-shop");
            for (String name : List.of("my-shop", "my_shop")) {
                assertThat(discovery.getInstances(name))
                        .extracting(ServiceInstance::getServiceId)
                        .containsExactly(name);
            }
        }
    }

    @Test
    void shouldStayOutOfServiceWhenItBecomesHealthy(EmbeddedEtcd etcd) {
        try (var application = CloudApplication.start(etcd, Beans.class, PORT, OFTEN)) {
            Database database = application.getBean(Database.class);
            EtcdServiceRegistry registry = application.getBean(EtcdServiceRegistry.class);
            database.status = () -> Status.DOWN;
            await().until(() -> !isOffered(etcd));
            registry.setStatus(application.getBean(Registration.class), "OUT_OF_SERVICE");
            database.status = () -> Status.UP;
            database.awaitChecks();
            assertThat(isOffered(etcd)).isFalse();

            registry.setStatus(application.getBean(Registration.class), "UP");
            assertThat(isOffered(etcd)).isTrue();
        }
    }

    @Test
    void shouldStayWhileTheStoreOrTheConfigurationFails(EmbeddedEtcd etcd) {
        try (var application = CloudApplication.start(
                etcd, Beans.class, PORT, OFTEN, "spring.config.import=etcd:", "spring.cloud.etcd.config.format=yaml")) {
            HealthEndpoint health = application.getBean(HealthEndpoint.class);
            EtcdServiceRegistry registry = application.getBean(EtcdServiceRegistry.class);
            await().until(() -> health.health().getStatus().equals(Status.UP));
            etcd.client().put("config/application/data", "a: [");
            await().until(() -> health.health().getStatus().equals(Status.DOWN));
            etcd.member(0).kill();
            await().until(() -> application
                    .getBean(EtcdHealthIndicator.class)
                    .health()
                    .getStatus()
                    .equals(Status.DOWN));

            application.getBean(Database.class).awaitChecks();
            assertThat(registry.<String>getStatus(application.getBean(Registration.class)))
                    .isEqualTo("UP");
            etcd.member(0).restart();
        }
    }

    @Test
    void shouldJudgeOnlyTheChosenGroup(EmbeddedEtcd etcd) {
        String group = DISCOVERY + "heartbeat.actuator-health-group=calls";
        assertThatThrownBy(() -> CloudApplication.start(etcd, PORT, group)).hasStackTraceContaining("does not exist");
        try (var application = CloudApplication.start(
                etcd, Beans.class, PORT, OFTEN, group, "management.endpoint.health.group.calls.include=ping")) {
            assertThat(isOffered(etcd)).isTrue();
            assertThat(application.getBean(Database.class).checks).hasValue(0);
        }
    }
}
