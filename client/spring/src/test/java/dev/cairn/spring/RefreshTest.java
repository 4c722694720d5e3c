package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.util.Assert;

/** Goal: a change reaches all beans or none, and the health says which. */
@EtcdTest
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class RefreshTest {
    private static final String IMPORT = "spring.config.import=etcd:";

    public static class Limit {
        private final List<Integer> history = new CopyOnWriteArrayList<>(List.of(0));

        public int getLimit() {
            return history.getLast();
        }

        public void setLimit(int limit) {
            Assert.isTrue(limit >= 0, "the limit " + limit + " is negative");
            history.add(limit);
        }
    }

    static class Limits {
        @Bean
        @ConfigurationProperties("a")
        Limit a() {
            return new Limit();
        }

        @Bean
        @ConfigurationProperties("b")
        Limit b() {
            return new Limit();
        }

        @Bean
        @RefreshScope
        Limit c(@Value("${c.limit:0}") int value) {
            Limit limit = new Limit();
            limit.setLimit(value);
            return limit;
        }

        @Bean
        SimpleMeterRegistry meters() {
            return new SimpleMeterRegistry();
        }
    }

    @ConfigurationProperties("fixed")
    record Fixed(int limit) {}

    @EnableConfigurationProperties(Fixed.class)
    static class Immutable {}

    /** Has the name and the property of the gateway's event. */
    public static class RefreshRoutesResultEvent extends ApplicationEvent {
        private final @Nullable Throwable failure;

        RefreshRoutesResultEvent(@Nullable Throwable failure) {
            super("gateway");
            this.failure = failure;
        }

        public @Nullable Throwable getThrowable() {
            return failure;
        }
    }

    /** Does what jasypt does. */
    static class Wrapping {
        @Bean
        static BeanFactoryPostProcessor wrapper(ConfigurableEnvironment environment) {
            return _ -> {
                MutablePropertySources sources = environment.getPropertySources();
                for (PropertySource<?> source : sources) {
                    if (source.getName().startsWith("etcd:")) {
                        CompositePropertySource wrapper = new CompositePropertySource(source.getName());
                        wrapper.addPropertySource(source);
                        sources.replace(source.getName(), wrapper);
                    }
                }
            };
        }
    }

    static class OwnClient {
        @Bean
        EtcdClient own(@Value("${cairn.endpoints}") String endpoints) {
            return EtcdClient.builder()
                    .endpoints(endpoints)
                    .keyPrefix("/other/")
                    .connect();
        }
    }

    private static long put(EmbeddedEtcd etcd, String a, String b, String c) {
        return etcd.client()
                .commit(Txn.of(
                        Op.put("config/shop/a/limit", a),
                        Op.put("config/shop/b/limit", b),
                        Op.put("config/application/c/limit", c)))
                .revision();
    }

    private static List<Integer> limits(ApplicationContext application) {
        return Stream.of("a", "b", "c")
                .map(name -> application.getBean(name, Limit.class).getLimit())
                .toList();
    }

    private static String error(ApplicationContext application) {
        return String.valueOf(application
                .getBean(ConfigHealthIndicator.class)
                .health()
                .getDetails()
                .get("error"));
    }

    private static double meter(ApplicationContext application, String name) {
        return application.getBean(MeterRegistry.class).get(name).gauge().value();
    }

    @Test
    void shouldKeepAllBeansWhileOneValueIsWrong(EmbeddedEtcd etcd, CapturedOutput log) {
        put(etcd, "1", "1", "1");
        try (var application = CloudApplication.start(etcd, Limits.class, IMPORT)) {
            put(etcd, "s3cret", "2", "2");
            await().until(() -> error(application).contains("a.limit"));
            put(etcd, "3", "s3cret", "3");
            await().until(() -> error(application).contains("b.limit"));
            assertThat(Stream.of("a", "b"))
                    .as("no bean has had a value of those transactions even for a moment")
                    .flatMap(name -> application.getBean(name, Limit.class).history)
                    .containsOnly(0, 1);

            put(etcd, "4", "4", "s3cret");
            await().until(() -> error(application).contains("scopedTarget.c"));
            assertThat(limits(application)).containsOnly(1);
            put(etcd, "5", "-5", "5");
            await().until(() -> error(application).contains("IllegalArgumentException"));
            assertThat(limits(application)).containsOnly(1);
            assertThat(meter(application, "etcd.config.failing")).isOne();
            assertThatThrownBy(application.getBean(ContextRefresher.class)::refresh)
                    .isInstanceOf(SetupException.class);
            assertThat(limits(application)).containsOnly(1);

            long revision = put(etcd, "6", "6", "6");
            await().until(() -> meter(application, "etcd.config.revision") == revision);
            assertThat(limits(application)).containsOnly(6);
            assertThat(meter(application, "etcd.config.failing")).isZero();
            assertThat(log).doesNotContain("s3cret", "-5 is");
        }
    }

    @Test
    void shouldRefuseAValueThatWouldFailTheNextStart(EmbeddedEtcd etcd, CapturedOutput log) {
        try (var application = CloudApplication.start(etcd, Immutable.class, IMPORT)) {
            etcd.client().put("config/shop/fixed/limit", "5");
            await().until(() -> log.getAll().contains("under fixed take effect at the next start"));
            etcd.client().put("config/shop/fixed/limit", "s3cret");
            await().until(() -> error(application).contains("fixed.limit"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "fixed"})
    void shouldLogNoValueThatFailsTheStart(String bean, EmbeddedEtcd etcd, CapturedOutput log) {
        Class<?> beans = bean.equals("a") ? Limits.class : Immutable.class;
        assertThatThrownBy(() -> CloudApplication.start(etcd, beans, IMPORT, bean + ".limit=local"));
        assertThat(log).as("Spring's report of a value from elsewhere").contains("\"local\"");

        etcd.client().put("config/shop/" + bean + "/limit", "s3cret");
        assertThatThrownBy(() -> CloudApplication.start(etcd, beans, IMPORT));
        assertThat(log).doesNotContain("s3cret").contains("The property " + bean + ".limit");
    }

    @Test
    void shouldBeDownWhileAGatewayRefusesItsRoutes(EmbeddedEtcd etcd) {
        try (var application = CloudApplication.start(etcd, Limits.class, IMPORT)) {
            application.publishEvent(new RefreshRoutesResultEvent(new IllegalArgumentException("s3cret")));
            application.getBean(ContextRefresher.class).refresh();
            assertThat(error(application)).contains("routes").doesNotContain("s3cret");

            application.publishEvent(new RefreshRoutesResultEvent(null));
            assertThat(meter(application, "etcd.config.failing")).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBeDownIfItsWatchConfirmsNothing(boolean watches, EmbeddedEtcd etcd) {
        try (var application =
                CloudApplication.start(etcd, IMPORT, "spring.cloud.etcd.config.watch.enabled=" + watches)) {
            ConfigImport imported = application.getBean(ConfigRefresher.class).imported;
            assertThat(imported.problemAt(Duration.ofSeconds(20))).isNull();
            assertThat(imported.problemAt(Duration.ofMinutes(1)) != null).isEqualTo(watches);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Wrapping.class, OwnClient.class})
    void shouldFollowTheKeysBesideOtherBeans(Class<?> beans, EmbeddedEtcd etcd) {
        etcd.client().put("config/shop/shop/currency", "EUR");
        try (var application = CloudApplication.start(etcd, beans, IMPORT)) {
            etcd.client().put("config/shop/shop/currency", "CHF");
            await().until(() -> CloudApplication.currency(application).equals("CHF"));
        }
    }

    @Test
    void shouldRefreshOnRequestWithTheClientOfTheApplication(EmbeddedEtcd etcd) {
        try (var application =
                CloudApplication.start(etcd, Limits.class, IMPORT, "spring.cloud.etcd.config.watch.enabled=false")) {
            put(etcd, "1", "1", "1");
            FunctionTimer reads = application
                    .getBean(MeterRegistry.class)
                    .get("etcd.client.requests")
                    .tag("type", "txn")
                    .functionTimer();
            assertThat(limits(application)).containsOnly(0);

            assertThat(application.getBean(ContextRefresher.class).refresh()).contains("a.limit");
            assertThat(limits(application)).containsOnly(1);
            assertThat(reads.count()).isOne();
        }
    }
}
