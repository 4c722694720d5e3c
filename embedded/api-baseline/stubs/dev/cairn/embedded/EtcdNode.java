package dev.cairn.embedded;

import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

public final class EtcdNode implements AutoCloseable {
    private EtcdNode() {}
    public static Builder builder() { throw new Error(); }
    public static void holdLogsUntil(java.util.concurrent.Future<?> ready) { throw new Error(); }
    public String name() { throw new Error(); }
    public CompletableFuture<Void> ready() { throw new Error(); }
    public EtcdClient client() { throw new Error(); }
    public boolean isLeader() { throw new Error(); }
    public Optional<ClusterMember> leader() { throw new Error(); }
    public List<ClusterMember> members() { throw new Error(); }
    public void addLeadershipListener(Consumer<Boolean> listener) { throw new Error(); }
    public void removeLeadershipListener(Consumer<Boolean> listener) { throw new Error(); }
    public void addFailureListener(Consumer<? super Throwable> listener) { throw new Error(); }
    public void addMetricListener(Consumer<? super Metric> listener) { throw new Error(); }
    public void removeMetricListener(Consumer<? super Metric> listener) { throw new Error(); }
    public long addLearner(URI peerUri) { throw new Error(); }
    public void promote(long memberId) { throw new Error(); }
    public void removeMember(long memberId) { throw new Error(); }
    public void snapshot(Path file) throws IOException, InterruptedException { throw new Error(); }
    public void close() { throw new Error(); }
    public String toString() { throw new Error(); }
    public static final class Builder {
        private Builder() {}
        public Builder name(String name) { throw new Error(); }
        public Builder dataDirectory(Path directory) { throw new Error(); }
        public Builder cluster(Map<String, URI> peers) { throw new Error(); }
        public Builder cluster(String peers) { throw new Error(); }
        public Builder join(Map<String, URI> peers) { throw new Error(); }
        public Builder peerUri(URI uri) { throw new Error(); }
        public Builder clientUri(URI uri) { throw new Error(); }
        public Builder peerTls(Path certificate, Path key, Path authority) { throw new Error(); }
        public Builder clientTls(Path certificate, Path key, Path authority) { throw new Error(); }
        public Builder credentials(Supplier<Credentials> credentials) { throw new Error(); }
        public Builder user(String name, String password) { throw new Error(); }
        public Builder memoryBudget(long bytes) { throw new Error(); }
        public Builder quota(long bytes) { throw new Error(); }
        public Builder history(Duration retention) { throw new Error(); }
        public Builder autoRepair(boolean enabled) { throw new Error(); }
        public Builder repairEmptyDataDir(boolean enabled) { throw new Error(); }
        public Builder replica(boolean enabled) { throw new Error(); }
        public Builder option(String name, String value) { throw new Error(); }
        public Builder restore(Path snapshot) throws InterruptedException { throw new Error(); }
        public Builder restore(Path snapshot, Instant date) throws InterruptedException { throw new Error(); }
        public EtcdNode start() { throw new Error(); }
    }
}
