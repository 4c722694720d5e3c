package dev.cairn.it.kit;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** The TLS settings of connections between members, as the setup of a {@link ProcessCluster}. */
public enum PeerTlsMode implements Consumer<ServerProcess> {
    NONE,
    /** Each member creates its own certificate, and none are verified. */
    AUTO,
    /** Certificates of one CA, for both sides of a connection. */
    FILES;

    @Override
    public void accept(ServerProcess member) {
        member.withPeerTls(flags());
    }

    public List<String> flags() {
        if (this == NONE) {
            return List.of();
        }
        if (this == AUTO) {
            return List.of("--peer-auto-tls");
        }
        // The test certificates of etcd's own suite.
        Path fixtures = Programs.real("fixtures");
        return List.of(
                "--peer-cert-file=" + fixtures.resolve("server.crt"),
                "--peer-key-file=" + fixtures.resolve("server.key.insecure"),
                "--peer-trusted-ca-file=" + fixtures.resolve("ca.crt"),
                "--peer-client-cert-auth");
    }
}
