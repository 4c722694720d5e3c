package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.context.ConfigurableApplicationContext;

@EtcdTest
@Timeout(120)
class DiscoveryTest {
    private static final String PORT = "spring.cloud.etcd.discovery.port=";

    private static List<String> uris(ConfigurableApplicationContext application, String service) {
        return application.getBean(DiscoveryClient.class).getInstances(service).stream()
                .map(each -> each.getUri().toString())
                .toList();
    }

    /** The values are those that {@code endpoints.Manager} of etcd's Go client 3.7 writes. */
    @Test
    void shouldWriteAndReadTheFormatOfGo(EmbeddedEtcd etcd) {
        etcd.client().put("services/stock/a", "{\"Op\":0,\"Addr\":\"[::1]:7000\",\"Metadata\":{\"zone\":\"a\"}}");
        etcd.client().put("services/stock/b", "{\"Op\":0,\"Addr\":\"127.0.0.2:7000\",\"Metadata\":\"text\"}");
        etcd.client().put("services/stock/c", "no instance");
        try (var application = CloudApplication.start(etcd, PORT + 8080)) {
            assertThat(etcd.client().get(Query.prefix("services/shop/")).toMap())
                    .isEqualTo(Map.of(
                            "services/shop/127.0.0.1:8080",
                            "{\"Op\":0,\"Addr\":\"127.0.0.1:8080\",\"Metadata\":null}"));
            assertThat(uris(application, "stock")).containsExactly("http://[::1]:7000", "http://127.0.0.2:7000");
            ReactiveDiscoveryClient reactive = application.getBean(ReactiveDiscoveryClient.class);
            assertThat(reactive.getServices().toIterable()).containsExactly("shop", "stock");
            assertThat(reactive.getInstances("stock")
                            .map(ServiceInstance::getMetadata)
                            .toIterable())
                    .containsExactly(Map.of("zone", "a"), Map.of());
        }
    }

    @Test
    void shouldSeeAnInstanceLeaveBeforeItsOtherBeansStop(EmbeddedEtcd etcd) {
        try (var caller = CloudApplication.start(etcd)) {
            assertThat(uris(caller, "shop")).isEmpty();
            try (var shop = CloudApplication.start(etcd, PORT + 8443, "spring.cloud.etcd.discovery.scheme=https")) {
                await().until(() -> uris(caller, "shop").equals(List.of("https://127.0.0.1:8443")));
                assertThat(shop.getBean(AutoRegistration.class).getPhase()).isEqualTo(Integer.MAX_VALUE);
                shop.stop();
                await().until(() -> uris(caller, "shop").isEmpty());
            }
        }
    }

    @Test
    void shouldKeepMetadataAndTagsOutOfTheFieldThatCrashesGo(EmbeddedEtcd etcd) {
        etcd.client().put("services/my_shop/untagged", "{\"Addr\":\"127.0.0.2:1\"}");
        etcd.client().put("services/stock/earlier", "{\"Addr\":\"127.0.0.2:1\",\"Metadata\":{\"secure\":\"true\"}}");
        try (var application = CloudApplication.start(
                etcd,
                Stream.of(
                                "port=8443",
                                "scheme=https",
                                "service-name=my_shop",
                                "instance-zone=a",
                                "tags=v1,eu",
                                "server-list-query-tags.my-shop=eu, v1",
                                "prefer-ip-address=true",
                                "ip-address=127.0.0.3")
                        .map(property -> DiscoveryProperties.PREFIX + "." + property)
                        .toArray(String[]::new))) {
            assertThat(etcd.client().get("services/my_shop/127.0.0.3:8443").map(KeyValue::value))
                    .contains("""
                            {"Op":0,"Addr":"127.0.0.3:8443","Metadata":null,\
                            "Labels":{"secure":"true","zone":"a"},"Tags":["v1","eu"]}""");
            assertThat(uris(application, "my_shop")).hasSize(2);
            assertThat(uris(application, "my-shop")).containsExactly("https://127.0.0.3:8443");
            assertThat(uris(application, "stock")).containsExactly("https://127.0.0.2:1");
        }
    }

    @Test
    void shouldAnnounceItsRegistrationAndNewServices(EmbeddedEtcd etcd) {
        try (var application = CloudApplication.start(etcd, PORT + 8080)) {
            List<Object> events = new CopyOnWriteArrayList<>();
            application.addApplicationListener(events::add);
            application.restart();
            assertThat(events).anyMatch(InstanceRegisteredEvent.class::isInstance);

            assertThat(uris(application, "stock")).isEmpty();
            etcd.client().put("services/stock/a", "{\"Addr\":\"127.0.0.2:7000\"}");
            await().until(() -> events.stream().anyMatch(HeartbeatEvent.class::isInstance));
        }
    }

    @Test
    void shouldKeepTheInstancesThroughAnOutageThatEndsTheirLeases(EmbeddedEtcd etcd) {
        etcd.client().put("services/stock/a", "{\"Addr\":\"127.0.0.2:7000\"}");
        etcd.client().put("services/shop/a", "{\"Addr\":\"127.0.0.3:7000\"}");
        try (var application = CloudApplication.start(etcd)) {
            assertThat(uris(application, "stock")).hasSize(1);
            EtcdHealthIndicator health = application.getBean(EtcdHealthIndicator.class);
            await().until(() -> health.health().getStatus().getCode().equals("UP"));
            etcd.member(0).kill();
            await().until(() -> health.health().getStatus().getCode().equals("DOWN"));
            assertThat(uris(application, "stock")).hasSize(1);

            etcd.member(0).restart();
            etcd.client()
                    .commit(Txn.of(
                            Op.delete("services/stock/a"), Op.put("services/shop/a", "{\"Addr\":\"127.0.0.4:7000\"}")));
            await().until(() -> uris(application, "shop").equals(List.of("http://127.0.0.4:7000")));
            assertThat(uris(application, "stock"))
                    .as("until it has had time to register again")
                    .hasSize(1);
        }
    }

    @Test
    void shouldRegisterLaterOnlyIfItNeedNotFailFast(EmbeddedEtcd etcd) {
        etcd.member(0).kill();
        assertThatThrownBy(() -> CloudApplication.start(etcd, PORT + 8080, "cairn.timeout=200ms"))
                .hasStackTraceContaining("fail-fast=false");
        try (var application = CloudApplication.start(
                etcd, PORT + 8080, "cairn.timeout=1s", "spring.cloud.etcd.discovery.fail-fast=false")) {
            etcd.member(0).restart();
            await().atMost(Duration.ofSeconds(60))
                    .ignoreExceptions()
                    .until(() -> uris(application, "shop").size() == 1);
        }
    }
}
