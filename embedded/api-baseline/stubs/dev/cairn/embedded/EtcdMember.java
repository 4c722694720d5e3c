package dev.cairn.embedded;

import dev.cairn.client.EtcdClient;
import java.net.URI;
import java.util.Optional;
import java.util.function.Consumer;

public final class EtcdMember {
    private EtcdMember() {}

    public String name() { throw new Error(); }
    public long id() { throw new Error(); }
    public URI clientUri() { throw new Error(); }
    public URI peerUri() { throw new Error(); }
    public String selfSignedCertificate() { throw new Error(); }
    public boolean isRunning() { throw new Error(); }
    public Optional<Throwable> failure() { throw new Error(); }
    public boolean isLeader() { throw new Error(); }
    public EtcdClient client() { throw new Error(); }
    public void cutClients() { throw new Error(); }
    public void kill() { throw new Error(); }
    public void stop() { throw new Error(); }
    public void restart() { throw new Error(); }
    public void pause() { throw new Error(); }
    public void resume() { throw new Error(); }
    public void addMetricListener(Consumer<? super Metric> listener) { throw new Error(); }
    public void removeMetricListener(Consumer<? super Metric> listener) { throw new Error(); }
    public String toString() { throw new Error(); }
}
