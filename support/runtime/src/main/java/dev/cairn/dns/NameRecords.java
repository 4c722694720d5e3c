package dev.cairn.dns;

import java.io.EOFException;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;

/** One search for DNS records at the name servers. Confined to one thread; blocks. */
final class NameRecords {
    static final String NO_SUCH_HOST = "no such host";

    /** Counts the queries of the process, for servers that take turns. */
    private static final AtomicInteger TURN = new AtomicInteger();

    private final ResolverSettings settings;

    /** These servers are asked last, so that each delays the search once, and not once for every domain. */
    private final Set<InetSocketAddress> silent = new HashSet<>();

    private NameRecords(ResolverSettings settings) {
        this.settings = settings;
    }

    /** The records of one type, from the first domain that has any; never empty. */
    static <T> List<T> find(ResolverSettings settings, String name, Question.Type<T> type) throws UnknownNameException {
        NameRecords search = new NameRecords(settings);
        String reason = NO_SUCH_HOST;
        for (String candidate : settings.candidates(name)) {
            try {
                List<T> found = Question.isValid(candidate) ? search.askServers(candidate, type) : List.of();
                if (!found.isEmpty()) {
                    return found;
                }
            } catch (IOException e) {
                reason = e instanceof SocketTimeoutException ? "i/o timeout" : "server misbehaving";
            }
        }
        throw new UnknownNameException(name, reason);
    }

    /** Returns the first answer, even if it has no records. Throws the last failure if no server answers. */
    private <T> List<T> askServers(String name, Question.Type<T> type) throws IOException {
        List<InetSocketAddress> servers = new ArrayList<>(settings.servers());
        if (settings.rotate()) {
            Collections.rotate(servers, -TURN.getAndIncrement());
        }
        servers.sort(Comparator.comparing(silent::contains));
        for (int asked = 0; ; asked++) {
            InetSocketAddress server = servers.get(asked % servers.size());
            try {
                return ask(server, new Question<>(name, type));
            } catch (IOException e) {
                if (e instanceof SocketTimeoutException) {
                    silent.add(server);
                }
                if (asked + 1 == settings.attempts() * servers.size()) {
                    throw e;
                }
            }
        }
    }

    private <T> List<T> ask(InetSocketAddress server, Question<T> question) throws IOException {
        if (!settings.tcpOnly()) {
            Message response = overUdp(server, question);
            if (!response.getHeader().getFlag(Flags.TC)) {
                return question.records(response);
            }
        }
        return question.records(question.responseIn(overTcp(server, question.query())));
    }

    /** Ignores datagrams that do not belong to the question, because anyone can send those. */
    private Message overUdp(InetSocketAddress server, Question<?> question) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            byte[] query = question.query();
            socket.connect(server);
            socket.send(new DatagramPacket(query, query.length));
            long startNanos = System.nanoTime();
            byte[] block = new byte[Question.DATAGRAM_BYTES_MAX];
            while (true) {
                DatagramPacket packet = new DatagramPacket(block, block.length);
                socket.setSoTimeout(millisLeft(startNanos));
                socket.receive(packet);
                Message response = question.responseIn(Arrays.copyOf(block, packet.getLength()));
                if (response != null) {
                    return response;
                }
            }
        }
    }

    private byte[] overTcp(InetSocketAddress server, byte[] query) throws IOException {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            long startNanos = System.nanoTime();
            socket.connect(server, millisLeft(startNanos));
            ByteBuffer framed = ByteBuffer.allocate(Character.BYTES + query.length);
            framed.putChar((char) query.length).put(query);
            socket.getOutputStream().write(framed.array());
            int length =
                    ByteBuffer.wrap(read(socket, Character.BYTES, startNanos)).getChar();
            return read(socket, length, startNanos);
        }
    }

    private byte[] read(Socket socket, int length, long startNanos) throws IOException {
        byte[] bytes = new byte[length];
        for (int at = 0; at < length; ) {
            socket.setSoTimeout(millisLeft(startNanos));
            int count = socket.getInputStream().read(bytes, at, length - at);
            if (count < 0) {
                throw new EOFException();
            }
            at += count;
        }
        return bytes;
    }

    private int millisLeft(long startNanos) throws SocketTimeoutException {
        long left =
                settings.timeout().minusNanos(System.nanoTime() - startNanos).toMillis();
        if (left <= 0) {
            throw new SocketTimeoutException();
        }
        return (int) left;
    }
}
