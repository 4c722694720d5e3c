package dev.cairn.dns;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;

/** Looks up names on every call; keeps no results. Thread-safe. Every method may block until the resolver gives up. */
public interface Names {
    /**
     * The location of a service.
     *
     * @param target the host, possibly with the trailing dot of DNS names
     */
    record Service(int priority, int weight, int port, String target) {}

    /** All addresses of a host, or the address that the text represents; never empty. */
    List<InetAddress> addresses(String host) throws UnknownNameException;

    /** The names of an address, without a trailing dot; never empty. */
    List<String> hosts(InetAddress address) throws UnknownNameException;

    /**
     * The locations of a service in order of preference; never empty.
     *
     * @param name such as {@code _etcd-server._tcp.example.com}; the search list may complete it
     */
    List<Service> services(String name) throws UnknownNameException;

    /** One address of a host, preferably IPv4. */
    default InetAddress address(String host) throws UnknownNameException {
        List<InetAddress> all = addresses(host);
        return all.stream()
                .filter(address -> address instanceof java.net.Inet4Address)
                .findFirst()
                .orElse(all.getFirst());
    }

    /** Connects to the first address of a host that accepts. Each address gets the whole limit. */
    default Socket connect(String host, int port, Duration limit) throws IOException, UnknownNameException {
        Iterator<InetAddress> addresses = addresses(host).iterator();
        while (true) {
            Socket socket = new Socket(Proxy.NO_PROXY);
            try {
                socket.connect(new InetSocketAddress(addresses.next(), port), (int) limit.toMillis());
                return socket;
            } catch (IOException e) {
                socket.close();
                if (!addresses.hasNext()) {
                    throw e;
                }
            }
        }
    }

    static boolean isAddress(String host) {
        return host.indexOf(':') >= 0 || host.matches("[0-9]{1,3}(\\.[0-9]{1,3}){3}");
    }
}
