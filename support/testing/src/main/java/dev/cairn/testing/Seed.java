package dev.cairn.testing;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * The seeds of randomized tests. {@link FailedSeedListener} records the failures of each test that takes its seeds
 * here. Thread-safe.
 *
 * <ul>
 *   <li>{@code -Dcairn.seed=N} selects one seed, to repeat a failure.
 *   <li>{@code -Dcairn.seeds=TEXT} derives all seeds from the text and the calling class. Without it, each JVM draws a
 *       text.
 *   <li>{@code -Dcairn.fresh=N} adds N random seeds to each list of {@link #of}.
 * </ul>
 */
public final class Seed {
    static final String PROPERTY = "cairn.seed";
    static final String SOURCE = "cairn.seeds";
    private static final String FRESH = "cairn.fresh";
    private static final String DRAWN_TEXT = Long.toHexString(new Random().nextLong());

    /** The listener clears it for each test class. */
    private static final Queue<Long> HANDED_OUT = new ConcurrentLinkedQueue<>();

    /** One run of a randomized test. */
    @FunctionalInterface
    public interface Run {
        void with(Random random) throws Exception;
    }

    private Seed() {}

    /** Returns one seed. */
    public static long choose() {
        return handOut(isGiven() ? Long.getLong(PROPERTY) : next(source()));
    }

    /** Returns the fixed seeds, followed by {@code count} seeds that depend on {@code cairn.seeds}. */
    public static LongStream of(List<Long> fixed, int count) {
        if (isGiven()) {
            return LongStream.of(choose());
        }
        LongStream drawn = LongStream.concat(draw(source(), count), draw(new Random(), Integer.getInteger(FRESH, 0)));
        return LongStream.concat(fixed.stream().mapToLong(Long::longValue), drawn)
                .map(Seed::handOut);
    }

    /** Returns seeds that depend on {@code cairn.seeds}, until both the time has passed and the count is reached. */
    public static LongStream during(Duration time, int countLeast) {
        if (isGiven()) {
            return LongStream.of(choose());
        }
        Random source = source();
        long end = System.nanoTime() + time.toNanos();
        return LongStream.iterate(0, count -> count < countLeast || System.nanoTime() - end < 0, count -> count + 1)
                .map(_ -> handOut(next(source)));
    }

    /** Runs the test with {@code count} seeds. A failure names the option that repeats it. */
    public static void forEach(int count, Run run) {
        of(List.of(), count).forEachOrdered(seed -> {
            try {
                run.with(new Random(seed));
            } catch (AssertionError | Exception e) {
                throw failure(seed, e);
            }
        });
    }

    /** Returns the result of one run. A failure names the option that repeats it. */
    public static <T> T run(long seed, LongFunction<T> run) {
        try {
            return run.apply(seed);
        } catch (AssertionError | RuntimeException e) {
            throw failure(seed, e);
        }
    }

    /** Whether {@code -Dcairn.seed=N} requests a single run with that seed. */
    public static boolean isGiven() {
        return Long.getLong(PROPERTY) != null;
    }

    /** Returns the Maven option that selects this seed. */
    public static String replay(long seed) {
        return "-D" + PROPERTY + "=" + seed;
    }

    /** Returns the text from which the seeds are derived. */
    public static String text() {
        String text = System.getProperty(SOURCE, "");
        return text.isEmpty() ? DRAWN_TEXT : text;
    }

    static Collection<Long> handedOut() {
        return HANDED_OUT;
    }

    private static long handOut(long seed) {
        HANDED_OUT.add(seed);
        return seed;
    }

    private static AssertionError failure(long seed, Throwable cause) {
        return new AssertionError("failed with " + replay(seed) + ": " + cause.getMessage(), cause);
    }

    private static LongStream draw(Random source, int count) {
        return LongStream.range(0, count).map(_ -> next(source));
    }

    private static long next(Random source) {
        return source.nextInt(Integer.MAX_VALUE);
    }

    private static Random source() {
        String caller = StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> !name.equals(Seed.class.getName()))
                        .findFirst()
                        .orElseThrow());
        return new Random((text() + caller).hashCode());
    }
}
