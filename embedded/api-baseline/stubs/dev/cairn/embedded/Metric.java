package dev.cairn.embedded;

import java.util.Map;

public final class Metric {
    private Metric() {}

    public String name() { throw new Error(); }
    public String description() { throw new Error(); }
    public Type type() { throw new Error(); }
    public Map<String, String> labels() { throw new Error(); }
    public double value() { throw new Error(); }
    public long count() { throw new Error(); }
    public String toString() { throw new Error(); }

    public enum Type { COUNTER, GAUGE, HISTOGRAM }
}
