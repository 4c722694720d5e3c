package dev.cairn.spring;

import dev.cairn.client.KeyValue;
import dev.cairn.spring.ConfigProperties.Format;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.ObjectUtils;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * The properties of one document, or of the single keys of one context. Each has a source of its own, so that Spring's
 * rules decide between them: for lists, and for different spellings of one name. Immutable.
 */
final class ConfigSource extends MapPropertySource {
    private static final String ACTIVATE = "spring.config.activate.";
    private static final Pattern DOCUMENT_END = Pattern.compile("(?m)^[#!]---\\h*$");

    final boolean isOfProfile;

    ConfigSource(String name, boolean isOfProfile, Map<String, Object> properties) {
        super(name, properties);
        this.isOfProfile = isOfProfile;
    }

    /**
     * The sources of a context. A later one overrides the earlier ones.
     *
     * @throws SetupException if a document is malformed
     */
    static List<ConfigSource> of(
            ConfigContext context, List<KeyValue> keys, ConfigProperties settings, List<String> profiles) {
        List<ConfigSource> sources = new ArrayList<>();
        Map<String, Object> single = new LinkedHashMap<>();
        for (KeyValue key : keys) {
            String name = key.key().substring(context.path().length());
            if (context.isFile() || (settings.format() != Format.KEY_VALUE && name.equals(settings.dataKey()))) {
                boolean isYaml =
                        context.isFile() ? !key.key().endsWith(".properties") : settings.format() == Format.YAML;
                for (Map<String, Object> document : activeDocuments(key, isYaml, profiles)) {
                    String source = "etcd:" + key.key() + " (document #" + sources.size() + ")";
                    sources.add(new ConfigSource(source, context.isOfProfile(), document));
                }
            } else if (!name.isEmpty() && !name.endsWith("/") && !isDocumentOfProfile(name, settings)) {
                single.put(name.replace('/', '.'), key.value());
            }
        }
        sources.add(new ConfigSource("etcd:" + context, context.isOfProfile(), single));
        return sources;
    }

    /** With a slash as the separator, the contexts of all profiles lie within that of their owner. */
    private static boolean isDocumentOfProfile(String name, ConfigProperties settings) {
        return settings.format() != Format.KEY_VALUE
                && settings.profileSeparator().equals("/")
                && name.endsWith("/" + settings.dataKey());
    }

    /** The messages of the parsers quote the text, which may have secrets. So none of them is passed on. */
    private static List<Map<String, Object>> activeDocuments(KeyValue key, boolean isYaml, List<String> profiles) {
        String problem = "The key " + key.key() + " is not valid " + (isYaml ? Format.YAML : Format.PROPERTIES);
        List<Map<String, Object>> documents;
        try {
            documents = (isYaml ? yaml(key) : properties(key))
                    .stream().filter(document -> isActive(document, profiles)).toList();
        } catch (MarkedYAMLException e) {
            Mark place = e.getProblemMark();
            throw new SetupException(
                    problem + ", in line " + (place.getLine() + 1) + " at column " + (place.getColumn() + 1),
                    "Look there for a tab, a repeated key, or a text that begins with ! or * and lacks quotes.");
        } catch (IOException | RuntimeException e) {
            throw NestedExceptionUtils.getMostSpecificCause(e) instanceof CharacterCodingException
                    ? new SetupException(problem + ": it is not in UTF-8", "Save it in UTF-8.")
                    : new SetupException(problem, isYaml ? "Correct its value." : "Write each backslash twice.");
        }
        for (Map<String, Object> document : documents) {
            // That is Spring's name for a document that is a text or a list.
            if (isYaml && (document.containsKey("document") || document.containsKey("document[0]"))) {
                throw new SetupException(problem + ": the document is not a map", "Correct its value.");
            }
            if (document.containsKey(ACTIVATE + "on-cloud-platform")) {
                throw new SetupException(problem + ": on-cloud-platform has no effect here", "Use a profile.");
            }
        }
        return documents;
    }

    /** Spring would leave an inactive document out too, but a refresh would then keep its former values. */
    private static boolean isActive(Map<String, Object> document, List<String> profiles) {
        String[] wanted = new Binder(new MapConfigurationPropertySource(document))
                .bind(ACTIVATE + "on-profile", String[].class)
                .orElse(null);
        return ObjectUtils.isEmpty(wanted) || Profiles.of(wanted).matches(profiles::contains);
    }

    private static List<Map<String, Object>> yaml(KeyValue key) throws IOException {
        List<Map<String, Object>> documents = new ArrayList<>();
        for (var document : new YamlPropertySourceLoader().load(key.key(), new ByteArrayResource(key.bytes()))) {
            Map<String, Object> values = new LinkedHashMap<>();
            for (String name : ((EnumerablePropertySource<?>) document).getPropertyNames()) {
                values.put(name, Objects.requireNonNullElse(document.getProperty(name), ""));
            }
            documents.add(values);
        }
        return documents;
    }

    private static List<Map<String, Object>> properties(KeyValue key) throws IOException {
        List<Map<String, Object>> documents = new ArrayList<>();
        for (String text :
                DOCUMENT_END.split(new UnicodeReader(new ByteArrayInputStream(key.bytes())).readAllAsString(), -1)) {
            Properties parsed = new Properties();
            parsed.load(Reader.of(text));
            Map<String, Object> values = new TreeMap<>();
            parsed.forEach((name, value) -> values.put((String) name, value));
            documents.add(values);
        }
        return documents;
    }
}
