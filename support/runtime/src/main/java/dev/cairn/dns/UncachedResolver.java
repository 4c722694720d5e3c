package dev.cairn.dns;

import static java.lang.invoke.MethodType.methodType;

import dev.cairn.jdk.JdkInternals;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import org.jspecify.annotations.Nullable;

/**
 * Calls the resolver behind {@link InetAddress}: the system's, or the one that the application has installed. The JVM's
 * cache is neither read nor changed. If the runtime denies access to the resolver, lookups go through the cache.
 * Thread-safe; blocks.
 */
final class UncachedResolver {
    private static final @Nullable Methods METHODS = find();

    /**
     * @param byName from a host to its addresses
     * @param byAddress from the bytes of an address to its name
     * @param resolver returns the resolver itself
     */
    private record Methods(MethodHandle byName, MethodHandle byAddress, MethodHandle resolver) {}

    private UncachedResolver() {}

    /** Whether the JVM is known to use another resolver than the system's. */
    static boolean isReplaced() {
        if (METHODS == null) {
            return System.getProperty("jdk.net.hosts.file") != null;
        }
        try {
            Object resolver = METHODS.resolver().invoke();
            return !resolver.getClass().getName().startsWith("java.net.InetAddress$Platform");
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            // Only an application's resolver can fail to load.
            return true;
        }
    }

    /** @param host a name, not an address */
    static InetAddress[] addresses(String host) throws UnknownHostException {
        return METHODS == null ? InetAddress.getAllByName(host) : (InetAddress[]) call(METHODS.byName(), host);
    }

    static String host(InetAddress address) throws UnknownHostException {
        if (METHODS != null) {
            return (String) call(METHODS.byAddress(), address.getAddress());
        }
        // A new object, because an address remembers the name by which it was looked up.
        InetAddress bare = InetAddress.getByAddress(address.getAddress());
        String name = bare.getHostName();
        if (name.equals(bare.getHostAddress())) {
            throw new UnknownHostException(name);
        }
        return name;
    }

    private static Object call(MethodHandle method, Object argument) throws UnknownHostException {
        try {
            return method.invoke(argument);
        } catch (UnknownHostException | Error e) {
            throw e;
        } catch (Throwable e) {
            // As InetAddress treats the failures of an application's resolver.
            throw (UnknownHostException) new UnknownHostException(e.getMessage()).initCause(e);
        }
    }

    private static @Nullable Methods find() {
        try {
            MethodHandles.Lookup lookup = JdkInternals.lookup();
            MethodHandle resolver =
                    lookup.findStatic(InetAddress.class, "resolver", methodType(InetAddressResolver.class));
            MethodHandle byName = lookup.findStatic(
                    InetAddress.class, "getAddressesFromNameService", methodType(InetAddress[].class, String.class));
            MethodHandle byAddress = lookup.findVirtual(
                    InetAddressResolver.class, "lookupByAddress", methodType(String.class, byte[].class));
            return new Methods(byName, MethodHandles.collectArguments(byAddress, 0, resolver), resolver);
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }
}
