package dev.cairn.embedded;

import dev.cairn.client.EtcdClient;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

public class EmbeddedEtcd implements AutoCloseable {
    protected EmbeddedEtcd(Builder builder) {}

    public static EmbeddedEtcd start() { throw new Error(); }
    public static Builder builder() { throw new Error(); }
    public URI clientUri() { throw new Error(); }
    public List<URI> clientUris() { throw new Error(); }
    public List<EtcdMember> members() { throw new Error(); }
    public EtcdMember member(int index) { throw new Error(); }
    public EtcdMember leader() { throw new Error(); }
    public List<EtcdMember> followers() { throw new Error(); }
    public EtcdClock clock() { throw new Error(); }
    public long seed() { throw new Error(); }
    public void partition(EtcdMember a, EtcdMember b) { throw new Error(); }
    public void isolate(EtcdMember member) { throw new Error(); }
    public Fault injectFault() { throw new Error(); }
    public EtcdClient client() { throw new Error(); }
    public void failNext(String method, CallError error) { throw new Error(); }
    public void delayNext(String method, Duration delay) { throw new Error(); }
    public void loseNextResponse(String method) { throw new Error(); }
    public void dropWatches() { throw new Error(); }
    public void heal() { throw new Error(); }
    public long compact() { throw new Error(); }
    public void raiseNoSpace() { throw new Error(); }
    public void clearAlarms() { throw new Error(); }
    public void reset() { throw new Error(); }
    public void close() { throw new Error(); }
    public String toString() { throw new Error(); }

    public static final class Builder {
        private Builder() {}

        public Builder members(int count) { throw new Error(); }
        public Builder dataDirectory(Path directory) { throw new Error(); }
        public Builder option(String name, String value) { throw new Error(); }
        public Builder option(int member, String name, String value) { throw new Error(); }
        public Builder seed(long seed) { throw new Error(); }
        public Builder timeout(Duration timeout) { throw new Error(); }
        public EmbeddedEtcd start() { throw new Error(); }
    }
}
