package consumer;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.cairn.client.Lock;
import dev.cairn.embedded.EtcdNode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Takes a node from its start to its failure beside an appender that throws once and then blocks. */
public final class BadAppender extends AppenderBase<ILoggingEvent> {
    private boolean threw;

    public static void main(String[] arguments) throws Exception {
        Warnings.logOnlyTo(new BadAppender(), Level.INFO);
        FutureTask<Throwable> life = new FutureTask<>(() -> runUntilFailure(Path.of(arguments[0])));
        Thread thread = new Thread(life);
        thread.setDaemon(true);
        thread.start();
        System.out.println("reported: " + life.get(60, TimeUnit.SECONDS).getCause());
    }

    private static Throwable runUntilFailure(Path directory) throws Exception {
        try (EtcdNode node = EtcdNode.builder().dataDirectory(directory).start()) {
            CompletableFuture<Throwable> failure = new CompletableFuture<>();
            node.addFailureListener(failure::complete);
            node.ready().get();
            Lock lock = node.client().lock("/lock");

            Thread loop = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals("etcd-raft"))
                    .findFirst()
                    .orElseThrow();
            // The member takes this for an error on a thread of its own.
            Thread failing = new Thread(() -> {
                throw new Error("injected");
            });
            failing.setUncaughtExceptionHandler(loop.getUncaughtExceptionHandler());
            failing.start();
            lock.lost().get();
            return failure.get();
        }
    }

    @Override
    protected void append(ILoggingEvent line) {
        if (!threw) {
            threw = true;
            throw new AssertionError("a bug of the appender");
        }
        System.out.println("the appender blocks");
        new Semaphore(0).acquireUninterruptibly();
    }
}
