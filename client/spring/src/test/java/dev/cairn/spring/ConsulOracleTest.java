package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Goal: an application gets the same values as from Consul, and where Consul merges documents wrongly, the same as from
 * Spring Boot's files. Method: imports {@link GeneratedConfig}s from each.
 */
@EtcdTest
@Tag("slow")
@Tag("generated")
@Timeout(600)
class ConsulOracleTest {
    @TempDir
    Path directory;

    @Test
    void shouldGiveTheSameValuesAsConsul(EmbeddedEtcd etcd) throws IOException {
        try (ConsulAgent consul = new ConsulAgent(directory)) {
            Seed.forEach(Volume.of(200), random -> {
                GeneratedConfig config = new GeneratedConfig(random);
                Map<String, String> keys = config.keys();
                consul.clear();
                keys.forEach(consul::put);
                store(etcd, keys);

                // With FILES, Consul's import fails if no file exists, unless it is optional.
                assertThat(imported(config, "etcd:" + etcd.clientUri() + config.path))
                        .as("%s at %s with %s and the profiles %s", keys, config.path, config.settings, config.profiles)
                        .isEqualTo(imported(config, "optional:consul:127.0.0.1:" + consul.port + config.path));
            });
        }
    }

    @Test
    void shouldReadDocumentsAsSpringBootReadsFiles(EmbeddedEtcd etcd) {
        Seed.forEach(Volume.of(60), random -> {
            GeneratedConfig config = new GeneratedConfig(random);
            boolean isYaml = random.nextBoolean();
            String activation = "spring.config.activate.on-profile" + (isYaml ? ": " : "=");
            String text = Stream.generate(() -> config.document(isYaml)
                            + List.of("", "", activation + "prod", activation + "prod & !eu")
                                    .get(random.nextInt(4)))
                    .limit(3)
                    .collect(Collectors.joining(isYaml ? "\n---\n" : "\n#---\n"));
            config.settings.clear();
            config.settings.put("format", isYaml ? "YAML" : "PROPERTIES");
            store(etcd, Map.of("config/application/data", text));
            Path file = Files.writeString(directory.resolve(isYaml ? "data.yml" : "data.properties"), text);

            assertThat(imported(config, "etcd:" + etcd.clientUri()))
                    .as(text)
                    .isEqualTo(imported(config, "file:" + file));
        });
    }

    @Test
    void shouldHaveTheSameValuesAfterARefreshAsAfterAStart(EmbeddedEtcd etcd) {
        Seed.forEach(Volume.of(12), random -> {
            GeneratedConfig config = new GeneratedConfig(random);
            store(etcd, config.keys());
            config.settings.putIfAbsent("name", "shop");
            String[] arguments = settingsOf(config, "etcd:" + etcd.clientUri()).entrySet().stream()
                    .map(Object::toString)
                    .toArray(String[]::new);
            try (var application = CloudApplication.start(arguments)) {
                for (int i = 0; i < 4; i++) {
                    store(etcd, config.keys());
                    application.getBean(ContextRefresher.class).refresh();
                    assertThat(GeneratedConfig.valuesIn(application.getEnvironment()))
                            .isEqualTo(imported(config, "etcd:" + etcd.clientUri()));
                }
            }
        });
    }

    private static void store(EmbeddedEtcd etcd, Map<String, String> keys) {
        etcd.client().delete(KeyRange.prefix(""));
        etcd.client()
                .commit(Txn.of(keys.entrySet().stream()
                        .map(key -> Op.put(key.getKey(), key.getValue()))
                        .toArray(Op[]::new)));
    }

    private Map<String, Object> imported(GeneratedConfig config, String location) throws IOException {
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("settings", settingsOf(config, location)));
        ConfigurationPropertySources.attach(environment);
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        return GeneratedConfig.valuesIn(environment);
    }

    /** Writes the local files, of which the first has the import. */
    private Map<String, Object> settingsOf(GeneratedConfig config, String location) throws IOException {
        for (var file : config.files.entrySet()) {
            boolean imports = config.importsInFile && file.getKey().equals("application.properties");
            String first = imports ? "spring.config.import=" + location + "\n" : "";
            Files.writeString(directory.resolve(file.getKey()), first + file.getValue());
        }
        Map<String, Object> settings = new TreeMap<>(Map.of("spring.config.location", directory + "/"));
        String prefix = location.contains("consul:") ? "spring.cloud.consul.config." : "spring.cloud.etcd.config.";
        config.settings.forEach((name, value) -> settings.put(prefix + name, value));
        settings.put("spring.config.import", config.importsInFile ? "" : location);
        settings.put("spring.profiles.active", config.profiles);
        settings.put("spring.application.name", config.application);
        settings.values().removeIf(""::equals);
        return settings;
    }
}
