package dev.cairn.it.javaclient;

import dev.cairn.backup.archive.Target;
import dev.cairn.it.process.Programs;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("mixes")
class ClientOfEtcd36Test extends ClientSuite {
    @Override
    Target start(Path directory) {
        return Target.remote(Programs.earlier("v36"), directory);
    }
}
