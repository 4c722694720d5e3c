package dev.cairn.etcdutl.member;

import dev.cairn.config.BackupSettings;
import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * The server's settings that say which member a command is for. A flag comes first. As in the server, a configuration
 * file takes the place of all variables. Confined to the main thread.
 */
public final class MemberSettings {
    @Option(names = "--name", description = "Name of the member (default: ETCD_NAME).")
    private String name = "";

    @Option(
            names = "--initial-advertise-peer-urls",
            paramLabel = "URLS",
            description = "Peer URLs of the member (default: ETCD_INITIAL_ADVERTISE_PEER_URLS).")
    private String peerUrls = "";

    @Option(names = "--data-dir", paramLabel = "DIR", description = "Its data directory (default: ETCD_DATA_DIR).")
    private String dataDir = "";

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "Its WAL directory (default: ETCD_WAL_DIR).")
    private String walDir = "";

    @Option(
            names = "--config-file",
            paramLabel = "FILE",
            description = "Its configuration file, which replaces the variables (default: ETCD_CONFIG_FILE).")
    private String configFile = variable("config-file");

    public String name() throws ConfigException {
        return required("name", name, ServerConfig::name);
    }

    public List<String> peerUrls() throws ConfigException {
        String text = required(
                "initial-advertise-peer-urls",
                peerUrls,
                config -> String.join(",", EtcdUrl.texts(config.initialAdvertisePeerUrls())));
        List<String> urls = new ArrayList<>();
        for (String url : text.split(",", -1)) {
            urls.add(EtcdUrl.parse(url).text());
        }
        return urls;
    }

    /** A name alone selects only as a flag, because copied settings may still have the name of another member. */
    public MemberSelector selector() throws ConfigException {
        return !name.isEmpty() && peerUrls.isEmpty()
                ? MemberSelector.of(name)
                : new MemberSelector(peerUrls(), value("name", name, ServerConfig::name));
    }

    Path dataDir() throws ConfigException {
        return path(
                "data-dir",
                dataDir,
                required("data-dir", dataDir, config -> config.dataDir().toString()));
    }

    Path walDir() throws ConfigException {
        String text = value(
                "wal-dir",
                walDir,
                config -> config.walDir().equals(config.memberDir().resolve("wal"))
                        ? ""
                        : config.walDir().toString());
        return text.isEmpty() ? dataDir().resolve("member/wal") : path("wal-dir", walDir, text);
    }

    /** Empty if the settings name no place for backups. */
    public Optional<BackupSettings> backups() throws ConfigException {
        if (!configFile.isEmpty()) {
            return read(List.of("--config-file", configFile)).backups();
        }
        return read(Stream.of("backup-dir", "backup-url", "backup-key-file")
                        .map(flag -> "--" + flag + "=" + variable(flag))
                        .toList())
                .backups();
    }

    /** A line for the member's configuration file if it has one, and otherwise for its file of variables. */
    public String line(String flag, String value) {
        return (configFile.isEmpty() ? variableName(flag) + "=" : flag + ": ") + '"' + value + '"';
    }

    private static Path path(String flag, String given, String text) throws ConfigException {
        Path path = Path.of(text);
        if (given.isEmpty() && !path.isAbsolute()) {
            throw new ConfigException("the member's " + flag + " \"" + text
                    + "\" depends on the server's working directory; give the path with --" + flag);
        }
        return path.toAbsolutePath().normalize();
    }

    /** The server's defaults do not apply: in a shell without the variables, they could describe another member. */
    private String required(String flag, String given, Function<ServerConfig, String> inFile) throws ConfigException {
        String value = value(flag, given, inFile);
        if (value.isEmpty()) {
            throw new ConfigException(
                    "give the member's --" + flag + " or --config-file, or export " + variableName(flag));
        }
        return value;
    }

    private String value(String flag, String given, Function<ServerConfig, String> inFile) throws ConfigException {
        if (!given.isEmpty()) {
            return given;
        }
        if (configFile.isEmpty()) {
            return variable(flag);
        }
        return inFile.apply(read(List.of("--config-file", configFile)));
    }

    private static ServerConfig read(List<String> flags) throws ConfigException {
        Outcome outcome = CommandLine.read(flags, Map.of());
        if (outcome instanceof Outcome.Start start) {
            return start.config();
        }
        throw new ConfigException(((Outcome.Exit) outcome).reason());
    }

    /** A shell keeps the carriage returns of a file of variables, which systemd drops. */
    private static String variable(String flag) {
        return System.getenv().getOrDefault(variableName(flag), "").strip();
    }

    private static String variableName(String flag) {
        return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
