package dev.cairn.transport.listen;

import dev.cairn.config.EtcdUrl;
import dev.cairn.gotext.GoText;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Converts the URLs of the configuration to addresses that can be bound, and bind errors to etcd's wording. */
public final class ListenAddress {
    private ListenAddress() {}

    /** Returns the address to bind. Removes a socket file that a killed process has left. */
    static SocketAddress resolve(EtcdUrl url, EventLoops loops) throws IOException {
        if (url.unixSocket()) {
            Path file = Path.of(url.host());
            removeSocketFile(file);
            return loops.epoll() ? new DomainSocketAddress(url.host()) : UnixDomainSocketAddress.of(file);
        }
        if (url.port() > 0xffff) {
            throw new IOException("listen tcp: address " + url.port() + ": invalid port");
        }
        try {
            return new InetSocketAddress(InetAddress.getByName(url.host()), url.port());
        } catch (UnknownHostException e) {
            throw new IOException("listen tcp: lookup " + url.host() + ": no such host", e);
        }
    }

    /** Removes the socket file of a killed process. A file that is not a socket stays and makes the bind fail. */
    private static void removeSocketFile(Path file) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file) && !Files.isDirectory(file)) {
            Files.delete(file);
        }
    }

    /** Returns the failure in etcd's wording. */
    public static IOException bindError(EtcdUrl url, SocketAddress address, Throwable failure) {
        StringBuilder messages = new StringBuilder();
        Throwable at = failure;
        for (int depth = 0; at != null && depth < 8; depth++) {
            messages.append(at.getMessage()).append('\n');
            at = at.getCause();
        }
        String lower = messages.toString().toLowerCase(Locale.ROOT);
        String reason;
        if (lower.contains("in use")) {
            reason = "address already in use";
        } else if (lower.contains("cannot assign") || lower.contains("can't assign")) {
            reason = "cannot assign requested address";
        } else if (lower.contains("denied")) {
            reason = "permission denied";
        } else {
            reason = String.valueOf(failure.getMessage());
        }
        String network = url.unixSocket() ? "unix " + url.host() : "tcp " + text(address);
        return new IOException("listen " + network + ": bind: " + reason, failure);
    }

    /** Host and port, formatted for log lines. */
    public static String text(SocketAddress address) {
        if (!(address instanceof InetSocketAddress inet)) {
            return address.toString();
        }
        InetAddress host = inet.getAddress();
        String name = host == null ? inet.getHostString() : host.getHostAddress();
        return GoText.joinHostPort(name, inet.getPort());
    }
}
