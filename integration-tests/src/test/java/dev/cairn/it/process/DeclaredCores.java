package dev.cairn.it.process;

import java.util.SplittableRandom;

/**
 * The number of cores that a server is told it has. Its event loops, pools and their buffers grow with that number, and
 * real servers have more cores than the machines that run the tests. Immutable.
 */
public record DeclaredCores(int count) {

    /** Draws a power of two from 1 to 64. */
    public static DeclaredCores draw(long seed) {
        return new DeclaredCores(1 << new SplittableRandom(seed).nextInt(7));
    }

    /** The option for {@code CAIRN_JAVA_OPTS}. */
    public String javaOption() {
        return "-XX:ActiveProcessorCount=" + count;
    }
}
