package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.ours;

import dev.cairn.backup.archive.Target;
import java.nio.file.Path;

class ClientOfCairnTest extends ClientSuite {
    @Override
    Target start(Path directory) {
        return Target.remote(ours(), directory);
    }
}
