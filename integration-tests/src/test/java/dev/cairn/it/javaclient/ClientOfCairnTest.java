package dev.cairn.it.javaclient;

import dev.cairn.backup.archive.Target;
import dev.cairn.it.cluster.Group;
import java.nio.file.Path;

class ClientOfCairnTest extends ClientSuite {
    @Override
    Target start(Path directory) {
        return Target.remote(Group.ours(), directory);
    }
}
