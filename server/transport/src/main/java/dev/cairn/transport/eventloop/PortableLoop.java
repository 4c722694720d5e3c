package dev.cairn.transport.eventloop;

import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * The event loop of a member inside an application. It reports each {@link Error} to the owner of its thread, where
 * Netty would only log it. Then it goes on, because the member needs it to close its ports. Thread-safe.
 */
final class PortableLoop extends ClosingLoop {
    private final Runnable reporting = this::runPolled;
    private @Nullable Runnable polled;

    PortableLoop(ThreadFactory threads) {
        super(null, task -> threads.newThread(task).start(), NioIoHandler.newFactory());
    }

    @Override
    protected void run() {
        while (true) {
            try {
                super.run();
                return;
            } catch (Error e) {
                if (!ThreadOwner.reportToOwner(e) || isShuttingDown()) {
                    throw e;
                }
            }
        }
    }

    /** Netty runs each task before it polls the next. */
    @Override
    protected @Nullable Runnable pollTask() {
        polled = super.pollTask();
        return polled == null ? null : reporting;
    }

    private void runPolled() {
        try {
            Objects.requireNonNull(polled).run();
        } catch (Error e) {
            if (!ThreadOwner.reportToOwner(e)) {
                throw e;
            }
        }
    }
}
