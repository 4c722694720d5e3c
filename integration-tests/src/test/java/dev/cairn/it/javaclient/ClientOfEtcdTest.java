package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.real;

import dev.cairn.backup.archive.Target;
import java.nio.file.Path;

class ClientOfEtcdTest extends ClientSuite {
    @Override
    Target start(Path directory) {
        return Target.remote(real(), directory);
    }
}
