package dev.cairn.spring;

import java.net.URI;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.boot.json.JsonWriter;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.serviceregistry.Registration;

/**
 * An instance of a service, in the format of Go's {@code naming/endpoints}: the key {@code PREFIX/SERVICE/ID}, and the
 * value {@code {"Op":0,"Addr":"HOST:PORT","Metadata":null}}. Immutable.
 *
 * <p>The metadata is in the further field {@code Labels}, where {@code secure} stands for HTTPS. Go's resolver before
 * 3.5.27 and 3.6.8 panics at an object in {@code Metadata}. That field is still read, because Go programs write it.
 */
record Instance(String service, String id, String host, int port, Map<String, String> metadata, List<String> tags)
        implements Registration {
    private static final String SECURE = "secure";
    private static final Pattern ADDRESS = Pattern.compile("\\[?(?<host>[^/\\s\\[\\]]+)]?:(?<port>\\d{1,5})");

    Instance {
        if (service.isEmpty() || service.contains("/")) {
            throw new SetupException(
                    "The name of a service must be one part of a path, but is \"" + service + "\".",
                    "Correct spring.application.name, or set " + DiscoveryProperties.PREFIX + ".service-name.");
        }
        metadata = Collections.unmodifiableMap(new TreeMap<>(metadata));
    }

    /** Without an ID, the address is the ID. */
    static Instance of(ServiceInstance given) {
        Map<String, String> metadata = new HashMap<>(Objects.requireNonNullElse(given.getMetadata(), Map.of()));
        if (given.isSecure()) {
            metadata.put(SECURE, "true");
        }
        String id = Objects.requireNonNullElse(given.getInstanceId(), addressOf(given.getHost(), given.getPort()));
        List<String> tags = switch (given) {
            case OwnRegistration own -> own.properties().tags();
            case Instance found -> found.tags;
            default -> List.of();
        };
        return new Instance(given.getServiceId(), id, given.getHost(), given.getPort(), metadata, tags);
    }

    /** The name under which Spring Cloud Consul would register this service. */
    static String normalize(String service) {
        return service.replaceAll("[^\\p{L}\\p{N}]+", "-");
    }

    /** The result is empty for a value in another format, which Go's resolver skips too. */
    static Optional<Instance> parse(String service, String id, String json) {
        Map<String, Object> fields;
        try {
            fields = JsonParserFactory.getJsonParser().parseMap(json);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        Matcher address = ADDRESS.matcher(String.valueOf(fields.get("Addr")));
        if (!address.matches()) {
            return Optional.empty();
        }
        Map<String, String> metadata = new HashMap<>();
        if (fields.getOrDefault("Labels", fields.get("Metadata")) instanceof Map<?, ?> given) {
            given.forEach((name, value) -> metadata.put(String.valueOf(name), String.valueOf(value)));
        }
        List<String> tags = fields.get("Tags") instanceof List<?> given
                ? given.stream().map(String::valueOf).toList()
                : List.of();
        int port = Integer.parseInt(address.group("port"));
        String suffix = "@" + address.group();
        String own = id.endsWith(suffix) ? id.substring(0, id.length() - suffix.length()) : id;
        return Optional.of(new Instance(service, own, address.group("host"), port, metadata, tags));
    }

    String key(String prefix) {
        return prefix + service + "/" + id;
    }

    /** Consul needs an ID to be unique only on its machine, so the address follows any other ID. */
    String uniqueKey(String prefix) {
        String address = addressOf(host, port);
        return id.equals(address) ? key(prefix) : key(prefix) + "@" + address;
    }

    Instance as(String name) {
        return new Instance(name, id, host, port, metadata, tags);
    }

    String json() {
        return JsonWriter.<Instance>of(members -> {
                    members.add("Op", 0);
                    members.add("Addr", addressOf(host, port));
                    members.add("Metadata", (Object) null);
                    members.add("Labels", Instance::metadata).whenNotEmpty();
                    members.add("Tags", Instance::tags).whenNotEmpty();
                })
                .writeToString(this);
    }

    private static String addressOf(String host, int port) {
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }

    @Override
    public String getServiceId() {
        return service;
    }

    @Override
    public String getInstanceId() {
        return id;
    }

    @Override
    public String getHost() {
        return host;
    }

    @Override
    public int getPort() {
        return port;
    }

    @Override
    public boolean isSecure() {
        return Boolean.parseBoolean(metadata.get(SECURE));
    }

    @Override
    public URI getUri() {
        return URI.create((isSecure() ? "https://" : "http://") + addressOf(host, port));
    }

    @Override
    public Map<String, String> getMetadata() {
        return metadata;
    }
}
