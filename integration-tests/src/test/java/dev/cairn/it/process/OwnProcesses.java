package dev.cairn.it.process;

import static org.junit.platform.commons.support.AnnotationSupport.isAnnotated;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives each member of a test or class a process of its own, which costs seconds of CPU time for each start. It is for
 * tests of what only a process has: a kill in the middle of a write, signals, its heap and descriptors, and the
 * settings of its JVM. See {@link ServerProcess} for the members that get a process anyway.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface OwnProcesses {
    /** What the test needs of a process. */
    String value();

    /** JUnit finds this extension as a service, and applies it to all tests of the module. */
    final class Choice implements BeforeAllCallback, BeforeEachCallback {
        /** Tests run concurrently, and create servers on threads of their own. */
        private static final InheritableThreadLocal<Boolean> WANTED = new InheritableThreadLocal<>();

        /** Whether the test of the current thread has the annotation, or belongs to the long tier. */
        static boolean isWanted() {
            return Boolean.TRUE.equals(WANTED.get());
        }

        @Override
        public void beforeAll(ExtensionContext context) {
            choose(context);
        }

        @Override
        public void beforeEach(ExtensionContext context) {
            choose(context);
        }

        private static void choose(ExtensionContext context) {
            WANTED.set(context.getTags().contains("long")
                    || isAnnotated(context.getTestClass(), OwnProcesses.class)
                    || isAnnotated(context.getTestMethod(), OwnProcesses.class));
        }
    }
}
