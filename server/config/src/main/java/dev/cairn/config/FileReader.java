package dev.cairn.config;

import dev.cairn.config.YamlDocument.Numeral;
import dev.cairn.gotext.GoErrors;
import dev.cairn.gotext.GoText;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Reads {@code --config-file}: YAML, and so also JSON. As in etcd, keys are case-insensitive, most {@link UnknownKeys}
 * are ignored, an empty value selects the default, and a value of the wrong type is an error. Unlike etcd, it accepts
 * text that would be valid on the command line ({@code "100"}, {@code 10ms}), and numbers for text options. The
 * document is read as plain data: tags that would build other objects, deep nesting, alias bombs and oversized files
 * are refused. So is a file without settings, which a failed template leaves behind. Stateless.
 */
final class FileReader {
    /** Much larger than any real configuration, and small enough to be read safely. */
    private static final int FILE_BYTES_MAX = 1 << 20;

    private static final String TYPE_ERROR = "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ";
    private static final BigInteger UINT64_MAX = BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);

    /** etcd also reads these names of fields in its code, unless the documented key beside each is given. */
    private static final Map<String, String> FIELDS_OF_GO = Map.ofEntries(
            Map.entry("ListenPeerUrls", "listen-peer-urls"),
            Map.entry("ListenClientUrls", "listen-client-urls"),
            Map.entry("ListenClientHttpUrls", "listen-client-http-urls"),
            Map.entry("ListenMetricsUrls", "listen-metrics-urls"),
            Map.entry("AdvertisePeerUrls", "initial-advertise-peer-urls"),
            Map.entry("AdvertiseClientUrls", "advertise-client-urls"),
            Map.entry("HostWhitelist", "host-whitelist"),
            Map.entry("ClientTLSInfo.AllowedCN", "client-transport-security.allowed-cn"),
            Map.entry("ClientTLSInfo.AllowedHostname", "client-transport-security.allowed-hostname"),
            Map.entry("PeerTLSInfo.AllowedCN", "peer-transport-security.allowed-cn"),
            Map.entry("PeerTLSInfo.AllowedHostname", "peer-transport-security.allowed-hostname"));

    private FileReader() {}

    /** A URL that cannot be used. etcd reports it as a plain line outside the log. */
    static final class BadUrl extends Exception {
        private static final long serialVersionUID = 1L;

        /** etcd's exit status: 2 for an invalid origin, where etcd panics, otherwise 1. */
        final int status;

        final ConfigException error;

        BadUrl(ConfigException error, int status) {
            super(error);
            this.error = error;
            this.status = status;
        }
    }

    static void read(String path, Values into, List<ConfigNotice> notices) throws ConfigException, BadUrl {
        List<Map<?, ?>> dropped = new ArrayList<>();
        Object document = parse(path, notices, dropped);
        if (document instanceof Map<?, ?> map) {
            for (Option<?> option : Options.all()) {
                String key = option.fileKey;
                if (key == null) {
                    continue;
                }
                Object value = find(map, key);
                if (value != null
                        && !(value.equals("") && (isTextOfParts(option) || option.kind == Option.Kind.CHOICE))) {
                    into.put(option, convert(option, key, value));
                }
            }
            refuseFieldsOfGo(map);
            UnknownKeys.check(path, map, dropped, new IgnoredSettings(into), notices);
            if (into.isEmpty()) {
                throw new ConfigException("the configuration file sets no option, so the member would start with an"
                        + " empty store and all defaults; fill in the file, or start without one");
            }
        } else {
            throw new ConfigException(TYPE_ERROR + typeOf(document)
                    + " into the configuration; the file must have keys at its top level, such as \"name: a\"");
        }
    }

    private static void refuseFieldsOfGo(Map<?, ?> document) throws ConfigException {
        for (Map.Entry<String, String> field : FIELDS_OF_GO.entrySet()) {
            Object value = find(document, field.getKey());
            boolean empty = value == null || List.of("", List.of(), Map.of()).contains(value);
            if (!empty && find(document, field.getValue()) == null) {
                throw new ConfigException("the key " + field.getKey() + " is not supported; use " + field.getValue());
            }
        }
    }

    private static Object parse(String path, List<ConfigNotice> notices, List<Map<?, ?>> dropped)
            throws ConfigException {
        StringWriter text = new StringWriter();
        try {
            Path place = Path.of(path);
            if (Files.size(place) > FILE_BYTES_MAX) {
                throw new ConfigException(
                        "configuration file " + path + " is larger than " + FILE_BYTES_MAX + " bytes");
            }
            try (Reader in = new UnicodeReader(Files.newInputStream(place))) {
                in.transferTo(text);
            }
        } catch (CharacterCodingException e) {
            throw new ConfigException("read " + path + ": the file is not in UTF-8; convert it");
        } catch (NoSuchFileException | AccessDeniedException e) {
            throw new ConfigException("open " + path + ": " + GoErrors.reason(e));
        } catch (IOException | IllegalArgumentException e) {
            throw new ConfigException("read " + path + ": " + e.getMessage());
        }
        List<String> ignored = new ArrayList<>();
        Object document = YamlDocument.parse(text.toString(), FILE_BYTES_MAX, ignored::add, dropped::add);
        ignored.stream()
                .limit(UnknownKeys.WARNINGS_MAX)
                .forEach(part -> notices.add(ConfigNotice.warn(
                        "ignored a part of the configuration file, as etcd does", "path", path, "part", part)));
        return document;
    }

    /**
     * Of several spellings of a key, the last in alphabetical order counts, as in etcd. That is the one in lower case.
     */
    private static @Nullable Object find(Map<?, ?> map, String key) throws ConfigException {
        int dot = key.indexOf('.');
        String first = dot < 0 ? key : key.substring(0, dot);
        SortedMap<String, Object> spellings = new TreeMap<>();
        map.forEach((written, value) -> {
            if (value != null && written instanceof String name && name.equalsIgnoreCase(first)) {
                spellings.put(name, value);
            }
        });
        Object found = null;
        for (Object value : spellings.values()) {
            if (dot < 0) {
                found = value;
            } else if (value instanceof Map<?, ?> section) {
                Object inner = find(section, key.substring(dot + 1));
                found = inner == null ? found : inner;
            } else {
                throw new ConfigException(
                        TYPE_ERROR + typeOf(value) + " into field " + first + " of type struct",
                        first + ": expected a section of indented keys");
            }
        }
        return found;
    }

    private static Object convert(Option<?> option, String key, Object value) throws ConfigException, BadUrl {
        if (value instanceof String text) {
            StrayCharacters.check(key, text);
        }
        switch (option.kind) {
            case BOOL, UNSIGNED, UNSIGNED_32, SIGNED, DURATION, STRINGS -> {
                return value instanceof String text ? asFlag(option, key, text) : typed(option, key, value);
            }
            default -> {
                if (value instanceof String text) {
                    return parse(option, text);
                }
                if (option == Options.CONSOLE && value.equals(false)) {
                    // YAML reads an unquoted "off" as false.
                    return "off";
                }
                if (value instanceof Numeral number) {
                    // An unquoted value that looks like a number is accepted as text; etcd refuses it.
                    boolean counts = option == Options.AUTO_COMPACTION_RETENTION;
                    return parse(option, counts ? number.value().toString() : number.text());
                }
                throw wrongType(option, key, value);
            }
        }
    }

    /** Text for an option of another type, such as a number in quotes. */
    private static Object asFlag(Option<?> option, String key, String text) throws ConfigException {
        if (option.kind == Option.Kind.BOOL && (text.equalsIgnoreCase("y") || text.equalsIgnoreCase("n"))) {
            // These are booleans for etcd's parser, and text for ours.
            return text.equalsIgnoreCase("y");
        }
        try {
            return option.parse(text);
        } catch (ConfigException e) {
            throw wrongType(option, key, text);
        }
    }

    private static Object typed(Option<?> option, String key, Object value) throws ConfigException {
        return switch (option.kind) {
            case UNSIGNED, UNSIGNED_32 -> unsigned(option, key, value);
            case SIGNED -> whole(option, key, value);
            case DURATION -> Duration.ofNanos(whole(option, key, value));
            case STRINGS -> strings(option, key, value);
            default -> {
                if (value instanceof Boolean) {
                    yield value;
                }
                throw wrongType(option, key, value);
            }
        };
    }

    private static Object parse(Option<?> option, String text) throws ConfigException, BadUrl {
        try {
            return option.parse(text);
        } catch (ConfigException refused) {
            ConfigException e = new ConfigException(refused.getMessage(), hint(option));
            switch (option.kind) {
                case ORIGINS -> throw new BadUrl(e.at("panic: new UniqueURLs should never fail"), 2);
                case URLS -> {
                    // For invalid advertised client URLs etcd names the peer URLs. Tools match this line.
                    String shown = option == Options.ADVERTISE_CLIENT_URLS ? "advertise-peer-urls" : option.name;
                    throw new BadUrl(e.at("unexpected error setting up " + shown), 1);
                }
                case CHOICE -> {
                    if (option == Options.INITIAL_CLUSTER_STATE) {
                        throw new ConfigException("unexpected clusterState " + GoText.quote(text), e.hint());
                    }
                    // An unknown value of v2-deprecation counts as the default, and a warning says so.
                    return text;
                }
                default -> throw e;
            }
        }
    }

    private static long unsigned(Option<?> option, String key, Object value) throws ConfigException {
        BigInteger number = integer(option, key, value);
        BigInteger max = option.kind == Option.Kind.UNSIGNED_32 ? BigInteger.valueOf(0xffff_ffffL) : UINT64_MAX;
        if (number.signum() < 0 || number.compareTo(max) > 0) {
            throw wrongType(option, key, value);
        }
        return number.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
    }

    private static long whole(Option<?> option, String key, Object value) throws ConfigException {
        BigInteger number = integer(option, key, value);
        if (number.bitLength() > 63) {
            throw wrongType(option, key, value);
        }
        return number.longValue();
    }

    private static BigInteger integer(Option<?> option, String key, Object value) throws ConfigException {
        if (value instanceof Numeral numeral && numeral.value() instanceof BigInteger number) {
            return number;
        }
        throw wrongType(option, key, value);
    }

    private static List<String> strings(Option<?> option, String key, Object value) throws ConfigException {
        if (!(value instanceof List<?> list)) {
            throw wrongType(option, key, value);
        }
        List<String> texts = new ArrayList<>();
        for (Object element : list) {
            if (!(element instanceof String text)) {
                throw new ConfigException(
                        TYPE_ERROR + typeOf(element) + field(option, key) + " of type string", hint(option));
            }
            StrayCharacters.check(key, text);
            texts.add(text);
        }
        return List.copyOf(texts);
    }

    private static ConfigException wrongType(Option<?> option, String key, Object value) {
        return new ConfigException(
                TYPE_ERROR + describe(option, value) + field(option, key) + " of type " + typeName(option),
                hint(option));
    }

    /** It names the key, because etcd's message may name another one, or none. */
    private static String hint(Option<?> option) {
        return option.fileKey + ": " + option.hint();
    }

    /** The value is part of the message only where a number was expected. */
    private static String describe(Option<?> option, Object value) {
        boolean wantsNumber = switch (option.kind) {
            case UNSIGNED, UNSIGNED_32, SIGNED, DURATION -> true;
            default -> false;
        };
        return wantsNumber && value instanceof Numeral number ? "number " + number.value() : typeOf(value);
    }

    /** Whether a file gives this option as one text with several parts. An empty text counts as not given. */
    private static boolean isTextOfParts(Option<?> option) {
        return switch (option.kind) {
            case URLS, ORIGINS, HOSTS, GATES -> true;
            default -> false;
        };
    }

    /** The position of a key as etcd's errors name it, by the structs of its code. */
    private static String field(Option<?> option, String key) {
        String place;
        if (key.contains("-transport-security.")) {
            place = "securityConfig.configJSON.";
        } else if (key.startsWith("socket-options.")) {
            place = "SocketOpts.Config.";
        } else if (key.startsWith("discovery-config.client.secure.")) {
            place = "SecureConfig.Config.";
        } else if (key.startsWith("discovery-config.client.auth.")) {
            place = "AuthConfig.Config.";
        } else if (key.startsWith("discovery-config.client.")) {
            place = "ConfigSpec.Config.";
        } else if (key.startsWith("discovery-config.")) {
            place = "DiscoveryConfig.Config.";
        } else {
            place = isTextOfParts(option) ? "configYAML.configJSON." : "configYAML.Config.";
        }
        return " into Go struct field " + place + key;
    }

    private static String typeName(Option<?> option) {
        if (option == Options.SNAPSHOT_COUNT || option == Options.SNAPSHOT_CATCHUP_ENTRIES) {
            return "uint64";
        }
        return option == Options.QUOTA_BACKEND_BYTES ? "int64" : option.kind.typeName;
    }

    private static String typeOf(@Nullable Object value) {
        if (value == null) {
            return "null";
        }
        if (value instanceof String) {
            return "string";
        }
        if (value instanceof Boolean) {
            return "bool";
        }
        if (value instanceof Numeral) {
            return "number";
        }
        return value instanceof List ? "array" : "object";
    }
}
