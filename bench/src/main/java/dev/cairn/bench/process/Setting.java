package dev.cairn.bench.process;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The environment in which the servers run. */
public enum Setting {
    /** One member, without TLS. */
    PLAIN,
    /** One member with a server certificate; clients need none. */
    TLS,
    /** Three members, without TLS. */
    THREE_MEMBERS,
    /**
     * Three members with certificates for both sides on all ports, as Kubernetes sets them up. They log errors only:
     * etcd would otherwise spend CPU on a warning for each slow request.
     */
    KUBERNETES,
    /** Like {@link #KUBERNETES}, with one member. */
    KUBERNETES_ONE_MEMBER,
    /** One member on a disk where every sync takes ten milliseconds longer. */
    SLOW_DISK,
    /** One member under a {@link DiskLimit}. */
    LIMITED_DISK;

    private static final String SYNCS = "fsync,fdatasync,msync";
    private static final int DELAY_MICROS = 10_000;

    /** The number of servers. */
    public int members() {
        return this == THREE_MEMBERS || this == KUBERNETES ? 3 : 1;
    }

    boolean isKubernetes() {
        return this == KUBERNETES || this == KUBERNETES_ONE_MEMBER;
    }

    String clientScheme() {
        return this == TLS || isKubernetes() ? "https" : "http";
    }

    String peerScheme() {
        return isKubernetes() ? "https" : "http";
    }

    /**
     * The command that runs the server. For the slow disk, this is a tracer that delays each sync and intercepts no
     * other system call. It runs as a separate process, so that the server keeps the process ID with which it was
     * started.
     */
    List<String> prefix() {
        return this != SLOW_DISK
                ? List.of()
                : List.of(
                        "strace",
                        "--daemonize",
                        "--follow-forks",
                        "--seccomp-bpf",
                        "--quiet=all",
                        "--output=/dev/null",
                        "--trace=" + SYNCS,
                        "--signal=none",
                        "--inject=" + SYNCS + ":delay_exit=" + DELAY_MICROS);
    }

    /** The reason why this machine does not support the setting; empty if it does. */
    public Optional<String> missing() {
        if (this == LIMITED_DISK && !DiskLimit.isAvailable()) {
            return Optional.of("limiting the disk needs root and the I/O controller of cgroups");
        }

        return this == SLOW_DISK && !onPath("strace")
                ? Optional.of("strace, which simulates the slow disk, is not installed")
                : Optional.empty();
    }

    private static boolean onPath(String program) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Stream.of(path.split(File.pathSeparator))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
    }
}
