package dev.cairn.server.install;

import dev.cairn.mvcc.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;

/** Gives a simulation, whose stores are not in files, access to the server's installation of received stores. */
public final class SimulatedStores {
    private SimulatedStores() {}

    /** Fills an empty store, durably. */
    public static void load(Path database, StoreOptions into) throws IOException {
        DatabaseImport.run(database, into);
    }
}
