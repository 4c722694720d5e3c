package dev.cairn.jdk;

import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;

/**
 * Finds private members of the JDK without flags for the JVM, which an embedded member cannot set. Callers must keep
 * working if access is denied or a member is missing. Stateless.
 */
public final class JdkInternals {
    private JdkInternals() {}

    /**
     * Returns a lookup with access to all members.
     *
     * @throws ReflectiveOperationException if the runtime lacks {@code sun.misc.Unsafe}, or denies its use
     */
    public static MethodHandles.Lookup lookup() throws ReflectiveOperationException {
        // By reflection, because the compiler's warning about this class cannot be suppressed.
        Class<?> type = Class.forName("sun.misc.Unsafe");
        Field instance = type.getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        Object unsafe = instance.get(null);
        Field trusted = MethodHandles.Lookup.class.getDeclaredField("IMPL_LOOKUP");
        Object base = type.getMethod("staticFieldBase", Field.class).invoke(unsafe, trusted);
        Object offset = type.getMethod("staticFieldOffset", Field.class).invoke(unsafe, trusted);
        return (MethodHandles.Lookup)
                type.getMethod("getObject", Object.class, long.class).invoke(unsafe, base, offset);
    }
}
