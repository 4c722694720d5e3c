package dev.cairn.it.javaclient;

import dev.cairn.backup.archive.Target;
import dev.cairn.embedded.EmbeddedEtcd;
import java.nio.file.Path;

class InProcessClientTest extends ClientSuite {
    @Override
    Target start(Path directory) {
        EmbeddedEtcd etcd = EmbeddedEtcd.start();
        return new Target(etcd, etcd.clientUri().toString(), etcd.client());
    }
}
