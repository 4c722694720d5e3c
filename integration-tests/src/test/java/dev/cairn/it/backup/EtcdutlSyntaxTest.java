package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a command line that etcd's {@code etcdutl} accepts has the same effect with ours. Method: each flag is put at a
 * random position, in a random one of Cobra's forms. Both tools get the line, and their output and what they restored
 * are compared.
 */
@Timeout(1800)
class EtcdutlSyntaxTest {
    private static final String PEER = "http://127.0.0.1:1";
    private static final Pattern MEMBER =
            Pattern.compile("\\{\"id\":\\d+,\"peerURLs\":\\[\"(" + PEER + "|http://localhost:2380)\"[^}]*");

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    @TempDir
    Path directory;

    @Test
    void shouldReadSomeCommandLinesAsEtcdDoes() throws IOException {
        compare(40);
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldReadManyCommandLinesAsEtcdDoes() throws IOException {
        compare(Integer.getInteger("cairn.lines", 3000));
    }

    private void compare(int count) throws IOException {
        try (ServerProcess server = ServerProcess.start(Programs.real("etcd"), directory, QuickElection.and())) {
            for (int i = 0; i < 20; i++) {
                server.ctl("put", "key", "value").success();
            }
            server.ctl("snapshot", "save", path("saved.db")).success();
        }
        List<String> differences = new ArrayList<>();
        int accepted = 0;
        for (int i = 0; i < count; i++) {
            String[] line = commandLine().toArray(String[]::new);
            prepare(line, Etcdutl::real);
            Command.Result real = Etcdutl.real(line);
            if (real.exit() == 0) {
                accepted++;
                String expected = effect(real);
                prepare(line, Etcdutl::ours);
                String actual = effect(Etcdutl.ours(line));
                if (!actual.equals(expected)) {
                    differences.add(List.of(line) + "\n  ours: " + actual + "\n  real: " + expected);
                }
            }
        }
        assertThat(String.join("\n", differences)).as(Seed.replay(seed)).isEmpty();
        assertThat(accepted).as("command lines that etcd's tool accepts").isGreaterThan(count / 4);
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    /** Each tool gets a fresh copy of the snapshot, because etcd's writes to it. */
    private void prepare(String[] line, Function<String[], Command.Result> tool) throws IOException {
        Path work = directory.resolve("work");
        try (Stream<Path> files = Files.walk(Files.createDirectories(work))) {
            for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
        Files.copy(directory.resolve("saved.db"), Files.createDirectories(work).resolve("snapshot.db"));
        if (String.join(" ", line).contains("work/stopped")) {
            tool.apply(new String[] {
                        "snapshot",
                        "restore",
                        path("work/snapshot.db"),
                        "--data-dir",
                        path("work/stopped"),
                        "--bump-revision=0"
                    })
                    .success();
        }
    }

    /** The output, and what a restore has written: keys, revisions and members. */
    private String effect(Command.Result result) throws IOException {
        // For an unknown command, etcd's tool may print its usage and succeed. Ours fails; see
        // docs/reference/differences.md.
        if (result.out().contains("Usage:") || result.err().startsWith("Error: unknown command")) {
            return "usage";
        }
        if (result.exit() != 0) {
            return result.err().lines().findFirst().orElse("");
        }
        Path database = directory.resolve("work/data/member/snap/db");
        return result.out()
                + (Files.exists(database)
                        ? Etcdutl.real("hashkv", database.toString()).out() + members(database)
                        : "")
                + Files.exists(directory.resolve("work/wal"));
    }

    /** The IDs follow from the token and the URLs. Free pages may still have the member of the snapshot. */
    private static Set<String> members(Path database) throws IOException {
        return MEMBER.matcher(Files.readString(database, StandardCharsets.ISO_8859_1))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toSet());
    }

    private List<String> commandLine() {
        String file = path("work/snapshot.db");
        List<List<String>> flags = new ArrayList<>();
        List<String> words = switch (random.nextInt(8)) {
            case 0 -> List.of(shortened("version"));
            case 1 -> {
                flags.add(flag("--data-dir", path("work/stopped")));
                yield List.of(shortened("defrag"));
            }
            case 2 -> List.of(shortened("snapshot"), shortened("status"), file);
            case 3, 4 -> {
                sometimes(flags, flag("--rev", pick("0", "9", "0x10", "010", "1_1", "+7", "0b11", "-1")));
                yield List.of(shortened("hashkv"), file);
            }
            default -> {
                addRestoreFlags(flags);
                yield List.of(shortened("snapshot"), shortened("restore"), file);
            }
        };
        for (int i = 0; i < 2; i++) {
            String format = pick("json", "table", "fields", "simple");
            sometimes(flags, random.nextBoolean() ? flag(pick("--write-out", "-w"), format) : List.of("-w" + format));
        }
        sometimes(flags, flag("--timeout", pick("0", "1m", "1.5s", "-1s")));
        if (random.nextInt(8) == 0) {
            flags.add(List.of(pick("-h", "--help", "--help=false", "-h=0", "-hwjson", "help", "--", "more")));
        }
        List<List<String>> parts = new ArrayList<>(words.stream().map(List::of).toList());
        flags.forEach(flag -> parts.add(random.nextInt(parts.size() + 1), flag));
        return parts.stream().flatMap(List::stream).toList();
    }

    private void addRestoreFlags(List<List<String>> flags) {
        flags.add(flag("--data-dir", path("work/data")));
        sometimes(flags, flag("--wal-dir", pick(path("work/wal"), "")));
        sometimes(
                flags,
                flag(
                        "--initial-cluster-token",
                        pick(
                                "",
                                "-",
                                "--",
                                "--name",
                                "snapshot",
                                "a=b",
                                "'a b'",
                                "@" + path("work/snapshot.db"),
                                "${HOME}")));
        sometimes(flags, flag("--initial-memory-map-size", pick("0", "0x100000", "1_000_000")));
        sometimes(flags, List.of("--skip-hash-check" + pick("", "=true", "=F", "=1")));
        if (random.nextBoolean()) {
            String name = pick("m1", "restore", "-w", "true");
            flags.addAll(List.of(
                    flag("--name", name),
                    flag("--initial-cluster", name + "=" + PEER),
                    flag("--initial-advertise-peer-urls", PEER)));
        }
        if (random.nextBoolean()) {
            flags.add(flag("--bump-revision", pick("1", "0x10", "010", "1_000")));
            flags.add(List.of("--mark-compacted" + pick("", "=t", "=TRUE")));
        } else {
            // This is the default of etcd's tool only.
            flags.add(flag("--bump-revision", "0"));
        }
    }

    private void sometimes(List<List<String>> flags, List<String> flag) {
        if (random.nextInt(3) == 0) {
            flags.add(flag);
        }
    }

    private List<String> flag(String name, String value) {
        return random.nextBoolean() ? List.of(name + "=" + value) : List.of(name, value);
    }

    private String shortened(String command) {
        return random.nextInt(4) == 0 ? command.substring(0, 1 + random.nextInt(command.length())) : command;
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
