package dev.cairn.embedded;

import java.time.Duration;
import java.time.Instant;

public final class EtcdClock {
    private EtcdClock() {}

    public Instant now() { throw new Error(); }
    public void advance(Duration duration) { throw new Error(); }
}
