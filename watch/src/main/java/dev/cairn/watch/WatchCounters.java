package dev.cairn.watch;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** The counters of the hub and its streams. Thread-safe. */
final class WatchCounters {
    final AtomicInteger streams = new AtomicInteger();
    final AtomicInteger watchers = new AtomicInteger();
    final AtomicInteger slowWatchers = new AtomicInteger();
    final LongAdder eventsSent = new LongAdder();
}
