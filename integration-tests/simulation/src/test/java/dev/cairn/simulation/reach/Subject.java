package dev.cairn.simulation.reach;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A part of the product that the simulation is to cover. Immutable.
 *
 * @param path the directory of its package below {@code dev/cairn}
 */
record Subject(String module, String path) {
    static final List<Subject> ALL = List.of(
            new Subject("raft", "raft"),
            new Subject("wal", "wal"),
            new Subject("mvcc", "mvcc"),
            new Subject("lease", "lease"),
            new Subject("watch", "watch"),
            new Subject("auth", "auth"),
            new Subject("server/member", "member/loop"),
            new Subject("server/member", "member/apply"),
            new Subject("server/member", "member/lease"),
            new Subject("server/member", "member/request"),
            new Subject("server/member", "member/entry"),
            new Subject("server/member", "member/snapshot"),
            new Subject("server/member", "member/housekeeping"),
            new Subject("server/member", "member/guard"),
            new Subject("server/storage", "storage/recovery"),
            new Subject("server/storage", "storage/install"),
            new Subject("server/storage", "storage/directory"));

    /** The source files by their simple names, without those that need LMDB. */
    Map<String, Path> sources() throws IOException {
        try (Stream<Path> files = Files.walk(Rows.ROOT.resolve(module + "/src/main/java/dev/cairn/" + path))) {
            return files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                    .filter(file -> !file.endsWith(Path.of("lmdb").resolve(file.getFileName())))
                    .collect(Collectors.toMap(
                            file -> file.getFileName().toString().replace(".java", ""), file -> file));
        }
    }
}
