package dev.cairn.failpoint;

import java.io.IOException;
import java.net.BindException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Enables and disables fail points. Thread-safe.
 *
 * <p>Uses etcd's two environment variables: {@value #TERMS_VARIABLE} sets fail points at the start
 * ({@code name=terms;name=terms}), {@value #HTTP_VARIABLE} ({@code host:port}) serves their control over HTTP. If
 * neither is set, this process has no fail points.
 */
public final class FailPoints {
    static final String TERMS_VARIABLE = "GOFAIL_FAILPOINTS";
    static final String HTTP_VARIABLE = "GOFAIL_HTTP";

    /**
     * Whether fail points are active in this process. Not a field of the enum {@link FailPoint}, because a JVM may load
     * initialized enums from its class cache, with the value of another process.
     */
    static final boolean ON = isSet(System.getenv(), TERMS_VARIABLE) || isSet(System.getenv(), HTTP_VARIABLE);

    /**
     * Held while a control request is executed and answered, and taken permanently by the thread that ends the process.
     * So a request that sets a fail point which is passed at once still gets its response.
     */
    private static final ReentrantLock ANSWERING = new ReentrantLock();

    private static volatile Consumer<String> ending = message -> {
        throw new IllegalStateException(message);
    };

    private FailPoints() {}

    /** Whether this process has fail points. */
    public static boolean areAny() {
        return ON;
    }

    /**
     * Applies the environment variables. Must be called once, before any fail point can be passed.
     *
     * @param onPanic ends the process at once, like a crash; receives the message to print
     * @return the error; null on success
     */
    public static @Nullable String open(Map<String, String> environment, Consumer<String> onPanic) {
        ending = onPanic;
        String terms = environment.get(TERMS_VARIABLE);
        if (terms != null && !terms.isEmpty()) {
            Map<String, String> all = new LinkedHashMap<>();
            String wrong = split(terms, all);
            if (wrong != null) {
                return "fail to parse failpoint: " + wrong;
            }
            // As with etcd, unknown names are ignored, and malformed terms are reported.
            all.forEach((name, text) -> {
                String refusal = enable(name, text);
                if (refusal != null && FailPoint.named(name) != null) {
                    System.out.println("failed to enable \"" + name + "=" + text + "\" (" + refusal + ")");
                }
            });
        }
        String address = environment.get(HTTP_VARIABLE);
        if (address != null && !address.isEmpty()) {
            try {
                ControlServer.start(address);
            } catch (IOException e) {
                return "listen tcp " + address + ": " + (e instanceof BindException ? goText(e) : e.getMessage());
            }
        }
        return null;
    }

    /** Returns Go's text, which scripts that start servers search for. */
    private static String goText(IOException refusal) {
        return "bind: " + String.valueOf(refusal.getMessage()).toLowerCase(Locale.ROOT);
    }

    /**
     * Splits {@code name=terms;name=terms}. If a name occurs twice, the last terms count.
     *
     * @return the error; null on success
     */
    static @Nullable String split(String text, Map<String, String> into) {
        for (String part : text.split(";", -1)) {
            if (part.isEmpty()) {
                continue;
            }
            String[] sides = part.split("=", -1);
            if (sides.length != 2) {
                return "bad failpoint \"" + part + "\"";
            }
            into.put(sides[0], sides[1]);
        }
        return null;
    }

    /** Sets a fail point. Returns the error, or null on success. */
    static @Nullable String enable(String name, String text) {
        FailPoint point = FailPoint.named(name);
        if (point == null) {
            return "failpoint: failpoint does not exist";
        }
        Terms terms = TermParser.parse(text);
        if (terms == null) {
            return "failpoint: could not parse terms";
        }
        point.set(terms);
        return null;
    }

    /** Executes and answers a control request. A fail point that ends the process waits until this is done. */
    static <X extends Exception> void answering(Answer<X> answer) throws X {
        ANSWERING.lock();
        try {
            answer.run();
        } finally {
            ANSWERING.unlock();
        }
    }

    /** The execution of a control request. */
    interface Answer<X extends Exception> {
        void run() throws X;
    }

    /** Ends the process for a panic term. */
    static void end(String name, Argument argument) {
        answering(() -> ending.accept("failpoint panic: "
                + (argument.kind() == Argument.Kind.NONE ? name : argument.text() + " (" + name + ")")));
    }

    private static boolean isSet(Map<String, String> environment, String variable) {
        return !environment.getOrDefault(variable, "").isEmpty();
    }
}
