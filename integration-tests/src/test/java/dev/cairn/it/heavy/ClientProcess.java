package dev.cairn.it.heavy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cairn.it.process.Programs;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/** A process that runs a {@link Job}, with its output in a file. Confined to one thread. */
final class ClientProcess implements Closeable {
    private final Path log;
    private final Process process;
    private int resumptions;

    ClientProcess(Load.Client client, int port, Path directory) throws IOException {
        log = directory.resolve(client.job().prefix().replace("/", "") + "-" + client.language() + ".log");
        List<String> command = new ArrayList<>(client.language().command());
        command.add((client.route().tls() ? "https" : "http") + "://127.0.0.1:" + port);
        command.add(client.job().toJson());
        process = Programs.builder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Whether the client has neither ended nor waits for the others. */
    boolean isBusy() {
        return process.isAlive() && output().lines().filter(Job.WAITING::equals).count() == resumptions;
    }

    void resume() {
        resumptions++;
        try {
            process.getOutputStream().write('\n');
            process.getOutputStream().flush();
        } catch (IOException e) {
            // The client has ended, and its exit status says why.
        }
    }

    /** The exit status, if the client has ended. */
    OptionalInt status() {
        return process.isAlive() ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
    }

    /** The name of the client's log, and its last line. */
    String report() {
        String output = output().strip();
        return log.getFileName() + ": " + output.substring(output.lastIndexOf('\n') + 1);
    }

    private String output() {
        try {
            return Files.readString(log, ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
