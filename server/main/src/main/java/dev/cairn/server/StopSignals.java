package dev.cairn.server;

import java.lang.reflect.Proxy;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Lets SIGTERM, SIGINT and SIGHUP end the process with status 0, after its shutdown hooks. The JVM would exit with 143
 * or so, which a parent takes for a failure, because it is neither 0 nor a death by that signal. Stateless.
 */
final class StopSignals {
    private StopSignals() {}

    /** A signal that the parent has set to be ignored stays so. */
    static void install() {
        try {
            // By reflection, because the compiler's warning about these classes cannot be suppressed.
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object exit = Proxy.newProxyInstance(null, new Class<?>[] {handler}, (proxy, method, arguments) -> {
                System.exit(0);
                return null;
            });
            for (String name : List.of("TERM", "INT", "HUP")) {
                signal.getMethod("handle", signal, handler)
                        .invoke(null, signal.getConstructor(String.class).newInstance(name), exit);
            }
        } catch (ReflectiveOperationException e) {
            LoggerFactory.getLogger(StopSignals.class).warn("cannot handle SIGTERM; it ends the process with 143", e);
        }
    }
}
