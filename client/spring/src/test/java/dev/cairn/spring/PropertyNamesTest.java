package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import tools.jackson.databind.json.JsonMapper;

/** Goal: every property of Spring Cloud Consul works or is refused with advice, and the IDE knows those that work. */
class PropertyNamesTest {
    private static void check(PropertySource<?> source) {
        PropertyNames.check(new Binder(ConfigurationPropertySources.from(source)));
    }

    private static void check(String name, String value) {
        check(new MapPropertySource("file", Map.of(name, value)));
    }

    /** The names in the metadata of all jars on the class path. */
    private static List<String> documented(String... prefixes) throws IOException {
        List<String> names = new ArrayList<>();
        for (Resource file : new PathMatchingResourcePatternResolver()
                .getResources("classpath*:META-INF/spring-configuration-metadata.json")) {
            JsonMapper.shared()
                    .readTree(file.getContentAsByteArray())
                    .path("properties")
                    .forEach(property -> names.add(property.path("name").asString()));
        }
        names.removeIf(name -> Stream.of(prefixes).noneMatch(name::startsWith));
        return names;
    }

    @Test
    void shouldShipTheMetadataOfAllProperties() throws IOException {
        assertThat(documented("cairn.", "spring.cloud.etcd."))
                .containsExactlyInAnyOrderElementsOf(PropertyNames.known().keySet().stream()
                        .map(Object::toString)
                        .toList());
    }

    @Test
    void shouldKnowEveryPropertyOfConsul() throws IOException {
        assertThat(documented("spring.cloud.consul.")).hasSizeGreaterThan(80).allSatisfy(ofConsul -> {
            String name = ofConsul.replace("consul", "etcd");
            if (!PropertyNames.known().containsKey(ConfigurationPropertyName.of(name))) {
                assertThatThrownBy(() -> check(name, "other")).hasMessageContaining("no meaning with etcd");
            }
        });
    }

    @Test
    void shouldRefuseAVariableOfConsulButNoOtherVariable() {
        Function<String, PropertySource<?>> variable =
                name -> new SystemEnvironmentPropertySource("systemEnvironment", Map.of(name, "a"));
        check(variable.apply("CAIRN_PORT_2379_TCP"));
        for (String name : List.of("SPRING_CLOUD_ETCD_HOST", "SPRING_CLOUD_ETCD_DISCOVERY_HEALTH_CHECK_URL")) {
            assertThatThrownBy(() -> check(variable.apply(name))).isInstanceOf(SetupException.class);
        }
    }

    @Test
    void shouldAcceptWhatHoldsAnywayAndEverySpelling() {
        check("spring.cloud.etcd.discovery.query-passing", "true");
        check("spring.cloud.etcd.discovery.preferIpAddress", "true");
        check("spring.cloud.etcd.discovery.metadata[a/b]", "c");
        check("spring.cloud.etcd.config.prefixes[1]", "c");
        check("spring.cloud.etcd.config", "");
        check("cairn.key_prefix", "/a");
        assertThatThrownBy(() -> check("spring.cloud.etcd.discovery.query-passing", "false"))
                .hasMessageContaining("register-health-check");
        assertThatThrownBy(() -> check("spring.cloud.etcd.enabeld", "false")).hasMessageContaining("enabeld");
    }
}
