package dev.cairn.bench.process;

import java.nio.file.Path;

/**
 * Where the programs are that the benchmarks start beside the servers.
 *
 * @param oracle the directory of etcd, its tools and its certificates
 * @param own the directory into which the Go modules of {@code bench} are built
 */
public record Programs(Path oracle, Path own) {
    public Path etcd() {
        return oracle.resolve("etcd");
    }

    public Path etcdctl() {
        return oracle.resolve("etcdctl");
    }

    public Path benchmark() {
        return oracle.resolve("benchmark");
    }

    public Path kubeload() {
        return own.resolve("kubeload");
    }

    public Path operations() {
        return own.resolve("operations");
    }

    Path fixtures() {
        return oracle.resolve("fixtures");
    }

    Path delay() {
        return own.resolve("delay");
    }
}
