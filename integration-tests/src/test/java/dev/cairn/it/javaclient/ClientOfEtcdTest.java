package dev.cairn.it.javaclient;

import dev.cairn.backup.archive.Target;
import dev.cairn.it.cluster.Group;
import java.nio.file.Path;

class ClientOfEtcdTest extends ClientSuite {
    @Override
    Target start(Path directory) {
        return Target.remote(Group.real(), directory);
    }
}
