package dev.cairn.proxy.rpc;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory for events in the proxy. Incomplete revisions and the queues of all clients each get an eighth of the
 * heap. Sizes are those of the encoded events. Thread-safe.
 */
final class WatchMemory {
    private static final int HEAP_PARTS = 8;

    final long bytesMax;
    final AtomicLong incomplete = new AtomicLong();
    final AtomicLong queued = new AtomicLong();

    WatchMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    static WatchMemory ofProcess() {
        return new WatchMemory(Runtime.getRuntime().maxMemory() / HEAP_PARTS);
    }
}
