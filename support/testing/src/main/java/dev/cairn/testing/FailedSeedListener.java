package dev.cairn.testing;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends the failures of random tests to {@link FailedSeeds}. JUnit loads this listener as a service. Thread-safe, but
 * a JVM must run one test class at a time.
 *
 * <p>A test is random if its class has taken a seed from {@link Seed}, or if its failure names {@code -Dcairn.seed=N}.
 * The command selects one seed if the failure names it, or if it is an argument of the test. Otherwise it repeats all
 * seeds of the test. A failure that a test expects and catches is not seen here.
 */
public final class FailedSeedListener implements TestExecutionListener {
    private static final Pattern NAMED_SEED = Pattern.compile("-Dcairn\\.seed=-?\\d");
    private static final Pattern OPTION = Pattern.compile("-D(cairn\\.[\\w.]+)=(-?\\w+)");
    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w.,=#/:-]+");
    private static final Pattern NUMBER = Pattern.compile("(?<![\\[\\d])-?\\d+");

    /** These do not change what a test does. */
    private static final Set<String> IRRELEVANT = Set.of("cairn.output", "cairn.logging");

    /** Causes may form a cycle. */
    private static final int CAUSES_MAX = 20;

    private final FailedSeeds file;

    public FailedSeedListener() {
        this(FailedSeeds.ofCheckout());
    }

    FailedSeedListener(FailedSeeds file) {
        this.file = file;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        // The first segment is the engine, and the second one the outermost class.
        if (test.getUniqueIdObject().getSegments().size() == 2) {
            Seed.handedOut().clear();
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() != TestExecutionResult.Status.FAILED) {
            return;
        }
        List<Throwable> causes = Stream.iterate(
                        result.getThrowable().orElse(null), Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .toList();
        List<Long> handedOut = List.copyOf(Seed.handedOut());
        Map<String, String> options = optionsOfThisRun();
        String argument = argument(test, handedOut);
        if (argument != null) {
            options.put(Seed.PROPERTY, argument);
        }
        Map<String, String> named = optionsNamedBy(causes);
        if (handedOut.isEmpty() && named.isEmpty()) {
            return;
        }
        options.putAll(named);
        String seed = options.get(Seed.PROPERTY);
        file.append(
                selector(test) + (test.isTest() ? " " + test.getDisplayName() : ""),
                seed == null ? handedOut.getLast() : Long.parseLong(seed),
                command(selector(test), options),
                causes.isEmpty() ? "" : causes.getLast().toString());
    }

    private static Map<String, String> optionsOfThisRun() {
        Map<String, String> options = new TreeMap<>();
        for (String name : System.getProperties().stringPropertyNames()) {
            if (name.startsWith("cairn.") && !IRRELEVANT.contains(name)) {
                options.put(name, System.getProperty(name, ""));
            }
        }
        options.put(Seed.SOURCE, Seed.text());
        return options;
    }

    /** Returns the seed in the name of a parameterized test. The number in brackets is its index. */
    private static @Nullable String argument(TestIdentifier test, List<Long> handedOut) {
        if (!test.getUniqueIdObject().getLastSegment().getType().equals("test-template-invocation")) {
            return null;
        }
        Set<String> seeds = handedOut.stream().map(String::valueOf).collect(Collectors.toSet());
        return NUMBER.matcher(test.getDisplayName())
                .results()
                .map(number -> number.group())
                .filter(seeds::contains)
                .findFirst()
                .orElse(null);
    }

    /** Returns the options in the first line that names a seed. */
    private static Map<String, String> optionsNamedBy(List<Throwable> causes) {
        return causes.stream()
                .flatMap(cause -> String.valueOf(cause.getMessage()).lines())
                .filter(NAMED_SEED.asPredicate())
                .limit(1)
                .flatMap(line -> OPTION.matcher(line).results())
                .collect(Collectors.toMap(option -> option.group(1), option -> option.group(2), (first, _) -> first));
    }

    /** Returns the test as {@code .ci/test} takes it. */
    private static String selector(TestIdentifier test) {
        return switch (test.getSource().orElse(null)) {
            case MethodSource method
            when !method.getClassName().contains("$") -> method.getClassName() + "#" + method.getMethodName();
            case MethodSource method -> outermost(method.getClassName());
            case ClassSource type -> outermost(type.getClassName());
            case null, default -> test.getUniqueId();
        };
    }

    private static String outermost(String className) {
        return className.split("\\$", -1)[0];
    }

    private static String command(String selector, Map<String, String> options) {
        return Stream.concat(
                        Stream.of(".ci/test", selector),
                        options.entrySet().stream().map(option -> "-D" + option.getKey() + "=" + option.getValue()))
                .map(word -> PLAIN_WORD.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
    }
}
