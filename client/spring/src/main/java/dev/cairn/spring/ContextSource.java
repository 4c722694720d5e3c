package dev.cairn.spring;

import dev.cairn.client.KeyValue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.reader.UnicodeReader;

/** The properties of one context, such as {@code config/shop/}. Immutable. */
final class ContextSource extends MapPropertySource {
    /** The keys from which the properties were made. */
    final List<KeyValue> keys;

    /** Tells two readings apart. Spring's sources are equal if their names are. */
    final long readNanos = System.nanoTime();

    /** @throws SetupException if a document is malformed */
    ContextSource(String context, List<KeyValue> keys, ConfigProperties settings) {
        super(nameOf(context), new LinkedHashMap<>());
        this.keys = keys;
        for (KeyValue each : keys) {
            String name = each.key().substring(context.length());
            if (settings.format() != ConfigProperties.Format.KEY_VALUE && name.equals(settings.dataKey())) {
                // Single keys override the document.
                document(each, settings.format()).forEach(source::putIfAbsent);
            } else if (!name.isEmpty() && !name.endsWith("/")) {
                source.put(name.replace('/', '.'), each.value());
            }
        }
    }

    static String nameOf(String context) {
        return "etcd:" + context;
    }

    private static Map<String, Object> document(KeyValue key, ConfigProperties.Format format) {
        try {
            Map<String, Object> values = format == ConfigProperties.Format.YAML ? yaml(key) : properties(key);
            if (values.keySet().stream().anyMatch(name -> name.startsWith("spring.config.activate."))) {
                throw new IOException(
                        "spring.config.activate has no effect here; give the profile a context of its own");
            }
            return values;
        } catch (MarkedYAMLException e) {
            // Its message would show the lines, which may have secrets.
            throw malformed(
                    key,
                    format,
                    e.getProblem() + ", in line " + (e.getProblemMark().getLine() + 1));
        } catch (IOException | RuntimeException e) {
            throw malformed(key, format, String.valueOf(e.getMessage()));
        }
    }

    private static SetupException malformed(KeyValue key, ConfigProperties.Format format, String why) {
        return new SetupException(
                "The key " + key.key() + " is not valid " + format + ": " + why, "Correct its value.");
    }

    private static Map<String, Object> yaml(KeyValue key) throws IOException {
        Map<String, Object> values = new LinkedHashMap<>();
        for (var document :
                new YamlPropertySourceLoader().load(key.key(), new ByteArrayResource(key.bytes(), key.key()))) {
            for (String name : ((EnumerablePropertySource<?>) document).getPropertyNames()) {
                values.put(name, Objects.requireNonNullElse(document.getProperty(name), ""));
            }
        }
        // That is Spring's name for a document that is a text or a list.
        if (values.containsKey("document") || values.containsKey("document[0]")) {
            throw new IOException("the document is not a map");
        }
        return values;
    }

    private static Map<String, Object> properties(KeyValue key) throws IOException {
        Properties parsed = new Properties();
        parsed.load(new UnicodeReader(new ByteArrayInputStream(key.bytes())));
        Map<String, Object> values = new TreeMap<>();
        parsed.forEach((name, value) -> values.put((String) name, value));
        return values;
    }
}
