package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.real;

import dev.cairn.backup.archive.Target;
import dev.cairn.client.EtcdClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.nio.file.Path;
import java.util.List;

/** The suite through etcd's own gRPC proxy, which shares watches and renewals between its clients. */
class ClientOfProxyTest extends ClientSuite {
    @Override
    Target start(Path directory) {
        ServerProcess server = ServerProcess.start(real(), directory);
        String address = "127.0.0.1:" + Ports.next();
        Command proxy = Command.start(List.of(
                real().toString(),
                "grpc-proxy",
                "start",
                "--endpoints=" + server.target(),
                "--listen-addr=" + address,
                // Its own refusal has the same text for a request as for a response, so its outcome is unknown.
                "--max-send-bytes=4000000",
                "--advertise-client-url=" + address,
                "--data-dir=" + directory.resolve("proxy")));
        AutoCloseable both = () -> {
            proxy.kill();
            server.close();
        };
        return new Target(both, server.clientUrl(), EtcdClient.connect(address));
    }

    @Override
    public boolean isProxied() {
        return true;
    }
}
