package dev.cairn.testing;

import java.security.SecureRandom;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;

/**
 * The seeds of randomized tests. Stateless.
 *
 * <ul>
 *   <li>{@code -Dcairn.seed=N} selects one seed, to repeat a failure.
 *   <li>{@code -Dcairn.seeds=TEXT} derives all seeds from the text and the calling class. Without it they are random.
 *   <li>{@code -Dcairn.fresh=N} adds N random seeds to each list of {@link #of}.
 * </ul>
 */
public final class Seed {
    private static final String PROPERTY = "cairn.seed";
    private static final String SOURCE = "cairn.seeds";
    private static final String FRESH = "cairn.fresh";

    /** One run of a randomized test. */
    @FunctionalInterface
    public interface Run {
        void with(Random random) throws Exception;
    }

    private Seed() {}

    /** Returns one seed. */
    public static long choose() {
        return isGiven() ? Long.getLong(PROPERTY) : draw(source(), 1).sum();
    }

    /** Returns the fixed seeds, followed by {@code count} seeds that depend on {@code cairn.seeds}. */
    public static LongStream of(List<Long> fixed, int count) {
        if (isGiven()) {
            return LongStream.of(choose());
        }
        return LongStream.concat(
                fixed.stream().mapToLong(Long::longValue),
                LongStream.concat(draw(source(), count), draw(new SecureRandom(), Integer.getInteger(FRESH, 0))));
    }

    /** Runs the test with {@code count} seeds. A failure names the option that repeats it. */
    public static void forEach(int count, Run run) {
        of(List.of(), count).forEachOrdered(seed -> {
            try {
                run.with(new Random(seed));
            } catch (AssertionError | Exception e) {
                throw new AssertionError("failed with " + replay(seed) + ": " + e.getMessage(), e);
            }
        });
    }

    /** Whether {@code -Dcairn.seed=N} requests a single run with that seed. */
    public static boolean isGiven() {
        return Long.getLong(PROPERTY) != null;
    }

    /** Returns the Maven option that selects this seed. */
    public static String replay(long seed) {
        return "-D" + PROPERTY + "=" + seed;
    }

    private static LongStream draw(Random source, int count) {
        return LongStream.range(0, count).map(i -> source.nextInt(Integer.MAX_VALUE));
    }

    private static Random source() {
        String text = System.getProperty(SOURCE, "");
        if (text.isEmpty()) {
            return new SecureRandom();
        }
        String caller = StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> !name.equals(Seed.class.getName()))
                        .findFirst()
                        .orElseThrow());
        return new Random((text + caller).hashCode());
    }
}
