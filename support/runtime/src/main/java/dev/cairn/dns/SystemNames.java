package dev.cairn.dns;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Looks up hosts through the machine's resolver, and queries its name servers for records that the resolver API lacks:
 * SRV records, and the names of an address as stored, without checking that they resolve back to the address. Bypasses
 * the JVM's cache, so a host that moves is found at once. Immutable and thread-safe.
 */
public final class SystemNames implements Names {
    /** Addresses, {@code localhost}, and texts that {@link InetAddress} refuses. Their result does not change. */
    private static final Pattern CONSTANT = Pattern.compile("(?s)[0-9.]*|localhost|.*[:\\[\\x00].*");

    /** The texts of glibc and musl for name servers that fail or stay silent. The JDK passes on no code. */
    private static final Pattern TEMPORARY = Pattern.compile("Temporary failure|Try again");

    private static final Path HOSTS = Path.of("/etc/hosts");

    private final Supplier<ResolverSettings> settings;

    /** Uses the name servers that the machine is configured with. */
    public SystemNames() {
        this(ResolverSettings::read);
    }

    /** @param settings the settings for records; hosts are still looked up through the machine's resolver */
    SystemNames(Supplier<ResolverSettings> settings) {
        this.settings = settings;
    }

    /**
     * Disables the JVM's cache of names for the lookups that libraries make. Applies to the whole process if called
     * before the first lookup, so an embedded member must not call it.
     */
    public static void disableJvmCache() {
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    @Override
    public List<InetAddress> addresses(String host) throws UnknownNameException {
        boolean constant = CONSTANT.matcher(host).matches();
        try {
            return List.of(constant ? InetAddress.getAllByName(host) : UncachedResolver.addresses(asInHostsFile(host)));
        } catch (UnknownHostException e) {
            for (String other : constant ? List.<String>of() : otherSpellings(host)) {
                try {
                    return List.of(UncachedResolver.addresses(other));
                } catch (UnknownHostException also) {
                    // The next spelling may be known.
                }
            }
            throw new UnknownNameException(
                    host,
                    TEMPORARY.matcher(String.valueOf(e.getMessage())).find()
                            ? "server misbehaving"
                            : NameRecords.NO_SUCH_HOST);
        }
    }

    /** Unlike etcd, the C library finds no name with a trailing dot in the hosts file. Targets of SRV have that dot. */
    private static String asInHostsFile(String host) {
        String relative = withoutDot(host);
        return host.endsWith(".")
                        && entries(HOSTS).stream().flatMap(List::stream).anyMatch(relative::equalsIgnoreCase)
                ? relative
                : host;
    }

    /**
     * What the resolver may not have tried. The C library abandons the search list at a domain for which the servers
     * refuse or stay silent, and does not tell so; etcd goes on. An application's resolver may not expect a
     * trailing dot.
     */
    private List<String> otherSpellings(String host) {
        if (UncachedResolver.isReplaced()) {
            return host.endsWith(".") ? List.of(withoutDot(host)) : List.of();
        }
        return settings.get().completions(host).stream().skip(1).toList();
    }

    private static String withoutDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    @Override
    public List<String> hosts(InetAddress address) throws UnknownNameException {
        List<String> names = new ArrayList<>(namesIn(HOSTS, address));
        if (!names.isEmpty()) {
            return names;
        }
        // The machine's resolver would send the same query as below, and return only one of the names.
        if (UncachedResolver.isReplaced()) {
            try {
                names.add(UncachedResolver.host(address));
            } catch (UnknownHostException e) {
                // The name servers may still have a record.
            }
        }
        try {
            for (String name : NameRecords.find(settings.get(), Question.reversed(address), Question.PTR)) {
                names.add(withoutDot(name));
            }
        } catch (UnknownNameException e) {
            if (names.isEmpty()) {
                throw new UnknownNameException(address.getHostAddress(), e.reason());
            }
        }
        return names.stream().distinct().toList();
    }

    /** All names that a hosts file gives the address. The machine's resolver returns only the first. */
    static List<String> namesIn(Path hostsFile, InetAddress address) {
        return entries(hostsFile).stream()
                .filter(fields -> isLiteralOf(fields.getFirst(), address))
                .flatMap(fields -> fields.stream().skip(1))
                .map(SystemNames::withoutDot)
                .distinct()
                .toList();
    }

    /** The fields of each line: an address and its names. */
    private static List<List<String>> entries(Path hostsFile) {
        try (Stream<String> lines = Files.lines(hostsFile, StandardCharsets.ISO_8859_1)) {
            return lines.map(
                            line -> List.of(line.replaceFirst("#.*", "").strip().split("\\s+", -1)))
                    .toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    private static boolean isLiteralOf(String text, InetAddress address) {
        try {
            // In brackets, a malformed address is refused and not looked up.
            return text.contains(":")
                    ? InetAddress.getByName("[" + text + "]").equals(address)
                    : text.equals(address.getHostAddress());
        } catch (UnknownHostException e) {
            return false;
        }
    }

    @Override
    public List<Service> services(String name) throws UnknownNameException {
        List<Service> services = new ArrayList<>(NameRecords.find(settings.get(), name, Question.SRV));
        services.sort(Comparator.comparingInt(Service::priority)
                .thenComparing(Comparator.comparingInt(Service::weight).reversed()));
        return services;
    }
}
