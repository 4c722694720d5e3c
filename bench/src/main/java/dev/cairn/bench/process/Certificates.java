package dev.cairn.bench.process;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration of servers and clients in a setting. All use one of etcd's test certificates, which has an RSA
 * key of 2,048 bits and is valid for both sides of a connection. Immutable.
 *
 * @param fixtures the directory of etcd's test certificates
 */
record Certificates(Setting setting, Path fixtures) {
    List<String> serverFlags() {
        List<String> flags = new ArrayList<>();
        if (isUsed()) {
            flags.addAll(List.of("--cert-file=" + certificate(), "--key-file=" + key()));
        }
        if (setting.isKubernetes()) {
            flags.addAll(List.of(
                    "--trusted-ca-file=" + authority(),
                    "--client-cert-auth",
                    "--peer-cert-file=" + certificate(),
                    "--peer-key-file=" + key(),
                    "--peer-trusted-ca-file=" + authority(),
                    "--peer-client-cert-auth"));
        }
        return flags;
    }

    /** For etcd's tools and for kubeload. */
    List<String> clientFlags() {
        if (setting.isKubernetes()) {
            return List.of("--cacert=" + authority(), "--cert=" + certificate(), "--key=" + key());
        }
        return isUsed() ? List.of("--cacert=" + authority()) : List.of();
    }

    /** Returns null without TLS. */
    @Nullable
    SslContext clientContext() throws IOException {
        if (!isUsed()) {
            return null;
        }
        SslContextBuilder builder =
                GrpcSslContexts.forClient().trustManager(authority().toFile());
        if (setting.isKubernetes()) {
            builder.keyManager(certificate().toFile(), key().toFile());
        }
        return builder.build();
    }

    private boolean isUsed() {
        return setting.clientScheme().equals("https");
    }

    private Path authority() {
        return fixtures.resolve("ca.crt");
    }

    private Path certificate() {
        return fixtures.resolve("server.crt");
    }

    private Path key() {
        return fixtures.resolve("server.key.insecure");
    }
}
