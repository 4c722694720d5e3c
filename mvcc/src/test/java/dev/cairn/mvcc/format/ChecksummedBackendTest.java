package dev.cairn.mvcc.format;

import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendContractTest;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract tests of backends with checksums. {@code DamagedStoreTest} covers damage. */
class ChecksummedBackendTest extends BackendContractTest {
    @TempDir
    Path directory;

    @Override
    protected Backend open() {
        return new ChecksummedBackend(
                LmdbBackend.open(directory, 1L << 30, TABLES), TABLES, new StoreFailure(failure -> {}));
    }
}
