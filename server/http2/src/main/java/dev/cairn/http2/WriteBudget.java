package dev.cairn.http2;

import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;

/**
 * Decides how many bytes of waiting responses a connection may write before the other connections of its event loop
 * have their turn. Confined to that loop.
 *
 * <p>A fixed amount would starve long responses on a busy loop. If small requests take 40 ms between two rounds,
 * {@link #BYTES} a round are 3 MB a second, and a list of 10,000 pods takes 40 s. So a round also gets a share of the
 * time since the loop's last round. Rounds of other connections do not count as such time, so more long responses do
 * not make each round longer.
 */
final class WriteBudget {
    /** The length of a round on a loop that has little other work. */
    static final int BYTES = 128 << 10;

    /** Reading, encrypting and sending so much takes about 4 ms. */
    static final int BYTES_MAX = 1 << 20;

    /** A byte takes about 4 ns, so waiting responses get up to a fifth of the loop's time. */
    private static final long WAITED_NANOS_PER_BYTE = 16;

    private final Ticker ticker;
    private long lastEndNanos;

    WriteBudget(Ticker ticker) {
        this.ticker = ticker;
    }

    /** The length of a round for responses of which an earlier round has left a part. */
    int bytesAfterWait() {
        return (int) Math.min(BYTES_MAX, BYTES + (ticker.nanoTime() - lastEndNanos) / WAITED_NANOS_PER_BYTE);
    }

    void ended() {
        lastEndNanos = ticker.nanoTime();
    }
}
