package dev.cairn.spring;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Settings, local files and keys from a few colliding names. Each value tells where it is from. Confined to one thread.
 */
final class GeneratedConfig {
    private static final List<String> NAMES = List.of("x.a", "x.b", "x.max-size", "x.maxSize", "x.deep.c");
    private static final List<String> PROFILES = List.of("prod", "eu", "default");

    final Map<String, String> settings = new TreeMap<>();
    final Map<String, String> files = new TreeMap<>();
    final String profiles;
    final String application;
    final boolean importsInFile;

    /** What follows the address in the import. */
    final String path;

    private final RandomGenerator random;
    private final String format;
    private int values;

    GeneratedConfig(RandomGenerator random) {
        this.random = random;
        format = pick("KEY_VALUE", "YAML", "PROPERTIES", "FILES");
        profiles = pick("", "prod", "prod,eu", "eu,prod");
        application = pick("shop", "shop", "application", "");
        importsInFile = random.nextInt(4) > 0;
        path = pick("", "", "", "", "/", "/config/shop", "/team/common;/config/shop;/store");
        settings.put("format", format);
        maybe("prefixes", "config,team", "team,config", "config,team,config", "config,");
        maybe("profile-separator", "-", "::", format.equals("KEY_VALUE") ? "," : "/");
        maybe("default-context", "common", "shop");
        maybe("name", "store");
        maybe("data-key", "settings");
        for (String ending : List.of("", "-prod", "-eu", "-default")) {
            files.put("application" + ending + ".properties", random.nextBoolean() ? document(false) : "");
        }
    }

    /** Other keys at each call. They are those for which Consul is right; the manual lists the differences. */
    Map<String, String> keys() {
        Map<String, String> keys = new TreeMap<>();
        for (int i = random.nextInt(40); i > 0; i--) {
            String context = pick("config/", "config/", "team/", "")
                    + pick("application", "shop", "application", "shop", "common", "store", "shop2")
                    + (random.nextBoolean() ? "" : settings.getOrDefault("profile-separator", ",") + pick(PROFILES));
            switch (format) {
                case "KEY_VALUE" -> keys.put(context + "/" + pick(NAMES).replace(".", pick(".", "/")), value());
                case "FILES" -> {
                    String ending = pick(".yml", ".yaml", ".properties");
                    keys.put(context + ending, document(!ending.equals(".properties")));
                }
                default ->
                    keys.put(
                            context + "/" + settings.getOrDefault("data-key", "data"), document(format.equals("YAML")));
            }
        }
        return keys;
    }

    /** Spring does not define which of two spellings in one source wins. */
    String document(boolean isYaml) {
        StringBuilder text = new StringBuilder();
        String separator = isYaml ? ": " : "=";
        String unused = pick("x.max-size", "x.maxSize");
        for (String name : NAMES) {
            if (!name.equals(unused) && random.nextInt(3) == 0) {
                text.append(name)
                        .append(separator)
                        .append(pick(value(), "${x.other:none}", "1" + values, "true"))
                        .append('\n');
            }
        }
        List<String> list =
                Stream.generate(this::value).limit(random.nextInt(4)).toList();
        if (isYaml && random.nextBoolean()) {
            text.append("x.list: ").append(list).append('\n');
        } else if (!isYaml) {
            IntStream.range(0, list.size()).forEach(i -> text.append("x.list[%d]=%s\n".formatted(i, list.get(i))));
        }
        return text + "x.other" + separator + value() + "\n";
    }

    /** Every property as an application sees it. */
    static Map<String, Object> valuesIn(Environment environment) {
        Map<String, Object> seen = new TreeMap<>();
        NAMES.forEach(name -> seen.put(name, String.valueOf(environment.getProperty(name))));
        PROFILES.forEach(profile -> seen.put(profile, environment.containsProperty(profile + ".data")));
        Binder binder = Binder.get(environment);
        seen.put("list", binder.bind("x.list", Bindable.listOf(String.class)).orElseGet(List::of));
        seen.put("relaxed", binder.bind("x.max-size", String.class).orElseGet(() -> ""));
        return seen;
    }

    private String value() {
        return "v" + ++values;
    }

    private void maybe(String name, String... choices) {
        if (random.nextInt(3) == 0) {
            settings.put(name, pick(choices));
        }
    }

    private String pick(String... choices) {
        return pick(List.of(choices));
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
