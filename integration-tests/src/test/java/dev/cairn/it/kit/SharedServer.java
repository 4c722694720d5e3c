package dev.cairn.it.kit;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * One server without flags for all tests of a class, which saves a start for each. It starts at its first use.
 * After each test, its leases and keys are deleted; after the last one, it is checked for leaks. Confined to one
 * thread, so it does not suit tests with {@code @MostlyWaits}.
 *
 * <p>A test needs a server of its own if it stops the server, enables authentication, or depends on absolute revisions
 * or metrics. The history stays, so a test that watches or reads the past needs keys of its own.
 */
public final class SharedServer implements AfterEachCallback, AfterAllCallback {
    private @Nullable ServerProcess process;

    public ServerProcess process() {
        if (process == null) {
            try {
                process = ServerProcess.prepare(Programs.ours(), Files.createTempDirectory("cairn-shared-server"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            process.start();
        }
        return process;
    }

    @Override
    public void afterEach(ExtensionContext context) {
        if (process != null) {
            try (StubClient client = StubClient.of(process)) {
                client.leaseIds().forEach(lease -> revokeUnlessExpired(client, lease));
                client.delete("\0", "\0");
            }
        }
    }

    private static void revokeUnlessExpired(StubClient client, long lease) {
        try {
            client.revoke(lease);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
                throw e;
            }
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        if (process != null) {
            process.close();
            MoreFiles.deleteRecursively(process.directory(), RecursiveDeleteOption.ALLOW_INSECURE);
            process = null;
        }
    }
}
