package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;

public final class EtcdClusterExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver,
                TestInstancePreDestroyCallback, ClusterSource {
    private EtcdClusterExtension() {}

    public static EtcdClusterExtension of(EmbeddedEtcd.Builder builder) { throw new Error(); }
    public static Builder builder() { throw new Error(); }
    public static EtcdCluster cluster(String name) { throw new Error(); }
    public EtcdCluster cluster() { throw new Error(); }
    public String clusterName() { throw new Error(); }
    public List<URI> clientEndpoints() { throw new Error(); }
    public List<URI> peerEndpoints() { throw new Error(); }
    public void restart(long delay, TimeUnit unit) { throw new Error(); }
    public void beforeAll(ExtensionContext context) { throw new Error(); }
    public void beforeEach(ExtensionContext context) { throw new Error(); }
    public void afterEach(ExtensionContext context) { throw new Error(); }
    public void afterAll(ExtensionContext context) { throw new Error(); }
    public void preDestroyTestInstance(ExtensionContext context) { throw new Error(); }
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) { throw new Error(); }
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) { throw new Error(); }

    public static final class Builder {
        private Builder() {}

        public Builder withClusterName(String name) { throw new Error(); }
        public Builder withPrefix(String prefix) { throw new Error(); }
        public Builder withNodes(int nodes) { throw new Error(); }
        public Builder withSsl(boolean ssl) { throw new Error(); }
        public Builder withAdditionalArgs(Collection<String> arguments) { throw new Error(); }
        public Builder withMountDirectory(boolean mount) { throw new Error(); }
        public Builder withDebug(boolean debug) { throw new Error(); }
        public Builder withImage(String image) { throw new Error(); }
        public Builder withUser(String user) { throw new Error(); }
        public EtcdClusterExtension build() { throw new Error(); }
    }
}
