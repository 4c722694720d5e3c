package dev.cairn.spring;

import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdClientBuilder;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;

/** Creates clients from the properties, for the application and for the import of its configuration. Stateless. */
final class Clients {
    private Clients() {}

    /** Reads the properties and the file at each login, so that a new password takes effect. */
    static Supplier<Credentials> credentials(Environment environment) {
        return () -> CairnProperties.of(Binder.get(environment)).credentials();
    }

    /** Gives the client of a node the user and the times of the properties. */
    static EtcdClient configure(EtcdClient ofNode, CairnProperties properties, Supplier<Credentials> credentials) {
        EtcdClient client = properties.user() == null ? ofNode : ofNode.as(credentials);
        if (properties.timeout() != null) {
            client = client.withTimeout(properties.timeout());
        }
        return properties.sessionTtl() == null ? client : client.withSessionTtl(properties.sessionTtl());
    }

    /** The SSL bundles of the properties, for use before there are beans. */
    static SslBundles bundles(Binder binder) {
        SslProperties.Bundles declared =
                binder.bindOrCreate("spring.ssl", SslProperties.class).getBundle();
        DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry();
        declared.getPem().forEach((name, pem) -> bundles.registerBundle(name, PropertiesSslBundle.get(pem)));
        declared.getJks().forEach((name, jks) -> bundles.registerBundle(name, PropertiesSslBundle.get(jks)));
        return bundles;
    }

    static EtcdClient connect(
            CairnProperties properties, Supplier<@Nullable SslBundles> bundles, Supplier<Credentials> credentials) {
        try {
            return builder(properties, bundles, credentials).connect();
        } catch (IllegalArgumentException | UncheckedIOException e) {
            throw new SetupException(
                    "The etcd client cannot be created: " + e.getMessage(), "Correct the properties under cairn.", e);
        }
    }

    private static EtcdClientBuilder builder(
            CairnProperties properties, Supplier<@Nullable SslBundles> bundles, Supplier<Credentials> credentials) {
        if (properties.node() != null) {
            throw new SetupException(
                    "cairn.node.* selects an embedded member, but its library is missing.",
                    "Add the dependency dev.cairn:cairn-embedded.");
        }
        if (properties.endpoints().isEmpty()) {
            throw new SetupException(
                    "No etcd is configured.",
                    "Set cairn.endpoints to use a remote cluster, or"
                            + " cairn.node.data-directory to run a member in this application.");
        }
        EtcdClientBuilder builder = EtcdClient.builder()
                .endpoints(properties.endpoints().toArray(String[]::new))
                .keyPrefix(Objects.requireNonNullElse(properties.keyPrefix(), ""))
                .followMembers(Boolean.TRUE.equals(properties.followMembers()));
        if (properties.clusterId() != null) {
            builder.clusterId(properties.clusterId().longValue());
        }
        CairnProperties.Tls tls = properties.tls();
        if (tls.serverName() != null) {
            builder.tlsServerName(tls.serverName());
        }
        if (tls.bundle() != null) {
            builder.sslContext(contextOf(tls.bundle(), bundles.get()));
        }
        if (tls.trustedCertificates() != null) {
            builder.trustedCertificates(Path.of(tls.trustedCertificates()));
        }
        if (tls.certificate() != null && tls.key() != null) {
            builder.certificate(Path.of(tls.certificate()), Path.of(tls.key()));
        }
        if (properties.user() != null) {
            builder.credentials(credentials);
        }
        if (properties.timeout() != null) {
            builder.timeout(properties.timeout());
        }
        if (properties.sessionTtl() != null) {
            builder.sessionTtl(properties.sessionTtl());
        }
        return builder;
    }

    /** The supplier looks the bundle up for each connection, so a reloaded bundle takes effect. */
    private static Supplier<SSLContext> contextOf(String name, @Nullable SslBundles bundles) {
        if (bundles == null || !bundles.getBundleNames().contains(name)) {
            throw new SetupException(
                    "cairn.tls.bundle names the SSL bundle " + name + ", which does not exist.",
                    "Define it under spring.ssl.bundle.");
        }
        if (bundles.getBundle(name).getOptions().isSpecified()) {
            throw new SetupException(
                    "The etcd client cannot apply the ciphers and protocols of the SSL bundle " + name + ".",
                    "Set cairn.tls.bundle to a bundle without options.");
        }
        // A bundle reads its files at the first use. An unreadable file must fail the start.
        bundles.getBundle(name).createSslContext();
        return () -> bundles.getBundle(name).createSslContext();
    }
}
