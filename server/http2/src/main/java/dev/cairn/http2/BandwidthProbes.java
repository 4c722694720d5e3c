package dev.cairn.http2;

import java.util.concurrent.Executor;

/**
 * Delays the acknowledgement of grpc-go's bandwidth probes while a connection carries little data. Confined to the
 * connection's event loop.
 *
 * <p>The client sends such a ping whenever it receives data and has no probe pending, so with prompt acknowledgements
 * each small call takes two round trips' worth of system calls. It counts the data between two acknowledgements, and
 * enlarges its window only if that fills two thirds of it, 42 KiB at least. A delayed probe stays far below, so it has
 * the same result. Other pings are never delayed.
 */
final class BandwidthProbes {
    static final long PAYLOAD = 0x0204_1010_090e_0707L;
    static final long DELAY_MILLIS_MAX = 100;
    static final int SAMPLE_BYTES_MAX = 16 << 10;

    private final Runnable writeAcknowledgement;
    private final Executor timer;

    /** The data since the last acknowledgement. */
    private long sampleBytes;

    private boolean pending;
    private boolean timerSet;

    /** @param timer runs a task after {@link #DELAY_MILLIS_MAX} and sends what it writes */
    BandwidthProbes(Runnable writeAcknowledgement, Executor timer) {
        this.writeAcknowledgement = writeAcknowledgement;
        this.timer = timer;
    }

    void onProbe() {
        acknowledge();
        pending = true;
        if (sampleBytes >= SAMPLE_BYTES_MAX) {
            acknowledge();
        } else if (!timerSet) {
            timerSet = true;
            timer.execute(() -> {
                timerSet = false;
                acknowledge();
            });
        }
    }

    /** Acknowledges before a long frame, so that the client measures a long response from its start. */
    void beforeData(int bytes) {
        if (sampleBytes + bytes >= SAMPLE_BYTES_MAX) {
            acknowledge();
        }
        sampleBytes += bytes;
    }

    private void acknowledge() {
        if (pending) {
            pending = false;
            sampleBytes = 0;
            writeAcknowledgement.run();
        }
    }
}
