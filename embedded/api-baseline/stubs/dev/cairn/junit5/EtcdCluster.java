package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.net.URI;

public final class EtcdCluster extends EmbeddedEtcd {
    private EtcdCluster() { super(builder()); }
    public static EtcdCluster start() { throw new Error(); }
    public void stop() { throw new Error(); }
    public void restart(long delay, TimeUnit unit) throws InterruptedException { throw new Error(); }
    public String clusterName() { throw new Error(); }
    public List<URI> clientEndpoints() { throw new Error(); }
    public List<URI> peerEndpoints() { throw new Error(); }
    public void close() { throw new Error(); }
}
