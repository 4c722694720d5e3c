package dev.cairn.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets {@code bin/etcd} create the class cache for later starts, at the lowest priority, while this process serves. The
 * script ends when its standard input is closed, so it does not outlive this process, even after a kill. Runs once, on
 * a thread of its own.
 */
final class ClassCacheMaker {
    /** The path of {@code bin/etcd}, which sets it if the cache is missing and there is memory for a second JVM. */
    private static final String SCRIPT = "cairn.cache.script";

    /** The first seconds need the cores for compilation, and a process that ends sooner would waste the work. */
    private static final Duration DELAY = Duration.ofSeconds(5);

    private static final int OUTPUT_BYTES_MAX = 4096;

    private ClassCacheMaker() {}

    static void startIfRequested() {
        String script = System.getProperty(SCRIPT);
        if (script != null) {
            Thread thread = new Thread(() -> run(script), "etcd-classes");
            thread.setDaemon(true);
            thread.start();
        }
    }

    private static void run(String script) {
        try {
            TimeUnit.NANOSECONDS.sleep(DELAY.toNanos());
            ProcessBuilder builder = new ProcessBuilder("nice", "-n", "19", script).redirectErrorStream(true);
            builder.environment().put("CAIRN_PREPARE", "background");
            Process process = builder.start();
            try (InputStream output = process.getInputStream()) {
                new String(output.readNBytes(OUTPUT_BYTES_MAX), UTF_8)
                        .lines()
                        .forEach(line -> log().info(line.replaceFirst("^etcd: ", "")));
            }
            process.waitFor();
        } catch (IOException e) {
            log().atWarn()
                    .setMessage("failed to create the class cache")
                    .addKeyValue("error", e.getMessage())
                    .log();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Not a constant, because a subcommand sets up the log after this class is loaded. */
    private static Logger log() {
        return LoggerFactory.getLogger(ClassCacheMaker.class);
    }
}
