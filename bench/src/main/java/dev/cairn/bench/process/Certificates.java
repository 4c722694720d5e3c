package dev.cairn.bench.process;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration of servers and clients in a setting. All use one of etcd's test certificates, which has an RSA
 * key of 2,048 bits and is valid for both sides of a connection. Immutable.
 *
 * @param fixtures the directory of etcd's test certificates
 */
record Certificates(Setting setting, Path fixtures) {
    List<String> serverFlags() {
        if (!setting.isKubernetes()) {
            return List.of();
        }
        return List.of(
                "--cert-file=" + certificate(),
                "--key-file=" + key(),
                "--trusted-ca-file=" + ca(),
                "--client-cert-auth",
                "--peer-cert-file=" + certificate(),
                "--peer-key-file=" + key(),
                "--peer-trusted-ca-file=" + ca(),
                "--peer-client-cert-auth");
    }

    /** For etcd's tools and for kubeload. */
    List<String> clientFlags() {
        if (setting.isKubernetes()) {
            return List.of("--cacert=" + ca(), "--cert=" + certificate(), "--key=" + key());
        }
        return List.of();
    }

    /** Returns null without TLS. */
    @Nullable
    SslContext clientContext() throws IOException {
        return setting.isKubernetes() ? build(GrpcSslContexts.forClient()) : null;
    }

    SSLSocketFactory newSocketFactory() throws IOException {
        SslContext jdk = build(SslContextBuilder.forClient().sslProvider(SslProvider.JDK));
        return ((JdkSslContext) jdk).context().getSocketFactory();
    }

    private SslContext build(SslContextBuilder client) throws IOException {
        return client.trustManager(ca().toFile())
                .keyManager(certificate().toFile(), key().toFile())
                .build();
    }

    private Path ca() {
        return fixtures.resolve("ca.crt");
    }

    private Path certificate() {
        return fixtures.resolve("server.crt");
    }

    private Path key() {
        return fixtures.resolve("server.key.insecure");
    }
}
