package dev.cairn.it.crash;

/** The number of random kills or damages in a test. Each of them costs the start of a server. Stateless. */
final class Trials {
    private Trials() {}

    /** Multiplies the default by {@code -Dcairn.crash.scale}. */
    static int of(int byDefault) {
        return byDefault * Integer.getInteger("cairn.crash.scale", 1);
    }
}
