package dev.cairn.spring;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Says which keys an application imports, and from where. It is in the environment even if an optional import has failed.
 * Its only property is {@code cairn.endpoints}, if the location of the import has named them. Immutable.
 */
final class ImportedKeys extends MapPropertySource {
    private static final String NAME = "etcd:";

    final CairnProperties connection;
    final ConfigProperties settings;
    final List<String> contexts;

    ImportedKeys(
            Map<String, Object> endpoints,
            CairnProperties connection,
            ConfigProperties settings,
            List<String> contexts) {
        super(NAME, endpoints);
        this.connection = connection;
        this.settings = settings;
        this.contexts = contexts;
    }

    static Optional<ImportedKeys> of(ConfigurableEnvironment environment) {
        return environment.getPropertySources().get(NAME) instanceof ImportedKeys imported
                ? Optional.of(imported)
                : Optional.empty();
    }

    /** Spring resolves an import before it has read the files of the profiles. */
    void requireSameCluster(CairnProperties inUse) {
        if (!connection.endpoints().equals(inUse.endpoints())
                || !Objects.equals(connection.keyPrefix(), inUse.keyPrefix())
                || !Objects.equals(connection.node(), inUse.node())) {
            throw new SetupException(
                    "The configuration was imported with other values of cairn.endpoints, cairn.key-prefix or cairn.node.* than the application has now.",
                    "Set them in the environment, or in the file that has spring.config.import.");
        }
    }
}
