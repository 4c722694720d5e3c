package dev.cairn.testing.dns;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A name server with the records that a test adds. Other names do not exist. Answers over UDP, and over TCP if told
 * so, on threads of its own until it is closed. Names have no trailing dot. Thread-safe.
 */
public final class NameServer implements AutoCloseable {
    private static final int A = 1;
    private static final int PTR = 12;
    private static final int SRV = 33;
    private static final int NO_SUCH_NAME = 3;

    private static final int SERVER_FAILURE = 2;
    private static final int REFUSAL = 5;
    private static final long SLOW_MILLIS = 800;

    /** How the server treats a query. */
    public enum Conduct {
        HEALTHY,
        /** It answers just within the shortest timeout that a resolver can have. */
        SLOW,
        SILENT,
        FAILING,
        REFUSING,
        /** It gives each host a loopback address that the host does not have, and knows no names of addresses. */
        STALE
    }

    private record Key(String name, int type) {}

    private final Map<Key, List<byte[]>> records = new ConcurrentHashMap<>();
    private final Set<String> names = ConcurrentHashMap.newKeySet();
    private final DatagramSocket socket;
    private final ServerSocket listener = new ServerSocket();
    private volatile boolean dropsUdp;
    private volatile Function<String, Conduct> conducts = name -> Conduct.HEALTHY;

    /** @throws IOException when the address is in use, or the process may not bind the port */
    public NameServer(InetSocketAddress address) throws IOException {
        socket = new DatagramSocket(address);
        start(this::serve);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "name-server");
        thread.setDaemon(true);
        thread.start();
    }

    /** Answers over TCP too, at the same port. */
    public NameServer serveTcp() throws IOException {
        listener.bind(socket.getLocalSocketAddress());
        start(() -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    start(() -> serveConnection(client));
                }
            } catch (IOException e) {
                // The listener is closed.
            }
        });
        return this;
    }

    /** Ignores all datagrams from now on, as a firewall may. */
    public void dropUdp() {
        dropsUdp = true;
    }

    public int port() {
        return socket.getLocalPort();
    }

    /** Sets the conduct for each name. The function is called once for every query, on a thread of the server. */
    public NameServer behave(Function<String, Conduct> byName) {
        conducts = byName;
        return this;
    }

    /** Adds a host with an IPv4 address. */
    public NameServer host(String name, String address) {
        return add(name, A, out -> {
            for (String part : address.split("\\.", -1)) {
                out.writeByte(Integer.parseInt(part));
            }
        });
    }

    /** Adds the name of an IPv4 address, for reverse lookups. */
    public NameServer reverse(String address, String name) {
        String[] parts = address.split("\\.", -1);
        return add(
                parts[3] + "." + parts[2] + "." + parts[1] + "." + parts[0] + ".in-addr.arpa",
                PTR,
                out -> writeName(out, name));
    }

    /** Adds one endpoint of a service, such as {@code _etcd-server._tcp.example.com}. */
    public NameServer service(String name, int priority, int weight, int port, String target) {
        return add(name, SRV, out -> {
            out.writeShort(priority);
            out.writeShort(weight);
            out.writeShort(port);
            writeName(out, target);
        });
    }

    private interface Content {
        void write(DataOutputStream out) throws IOException;
    }

    private NameServer add(String name, int type, Content content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            content.write(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String lower = name.toLowerCase(Locale.ROOT);
        records.computeIfAbsent(new Key(lower, type), key -> new CopyOnWriteArrayList<>())
                .add(bytes.toByteArray());
        names.add(lower);
        return this;
    }

    private static void writeName(DataOutputStream out, String name) throws IOException {
        for (String label : name.split("\\.", -1)) {
            byte[] bytes = label.getBytes(StandardCharsets.US_ASCII);
            out.writeByte(bytes.length);
            out.write(bytes);
        }
        out.writeByte(0);
    }

    private void serve() {
        byte[] block = new byte[2048];
        while (!socket.isClosed()) {
            DatagramPacket packet = new DatagramPacket(block, block.length);
            try {
                socket.receive(packet);
                if (!dropsUdp) {
                    respond(
                            ByteBuffer.wrap(block, 0, packet.getLength()),
                            true,
                            answer ->
                                    socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress())));
                }
            } catch (IOException | RuntimeException e) {
                // The socket is closed, or the query is malformed.
            }
        }
    }

    private void serveConnection(Socket client) {
        try (client) {
            DataInputStream in = new DataInputStream(client.getInputStream());
            DataOutputStream out = new DataOutputStream(client.getOutputStream());
            while (!listener.isClosed()) {
                respond(ByteBuffer.wrap(in.readNBytes(in.readUnsignedShort())), false, answer -> {
                    out.writeShort(answer.length);
                    out.write(answer);
                });
            }
        } catch (IOException e) {
            // The client has closed the connection.
        }
    }

    private interface Client {
        void send(byte[] answer) throws IOException;
    }

    private void respond(ByteBuffer query, boolean datagram, Client client) throws IOException {
        short id = query.getShort();
        query.position(12);
        List<String> labels = new ArrayList<>();
        for (int length = query.get(); length > 0; length = query.get()) {
            byte[] label = new byte[length];
            query.get(label);
            labels.add(new String(label, StandardCharsets.US_ASCII));
        }
        String name = String.join(".", labels);
        Conduct conduct = conducts.apply(name);
        byte[] whole = answer(id, name, query.getShort(), conduct);
        int questionEnd = query.position() + 2;
        // Only the record of EDNS can follow the question.
        int room = query.limit() > questionEnd ? query.getChar(questionEnd + 3) : 512;
        byte[] answer = datagram && whole.length > room ? truncated(whole, questionEnd) : whole;
        if (conduct == Conduct.SLOW) {
            CompletableFuture.delayedExecutor(SLOW_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> send(client, answer));
        } else if (conduct != Conduct.SILENT) {
            send(client, answer);
        }
    }

    /** Drops the records, and sets the flag that says so. */
    private static byte[] truncated(byte[] answer, int questionEnd) {
        return ByteBuffer.wrap(Arrays.copyOf(answer, questionEnd))
                .put(2, (byte) (answer[2] | 2))
                .putShort(6, (short) 0)
                .array();
    }

    private static void send(Client client, byte[] answer) {
        try {
            client.send(answer);
        } catch (IOException e) {
            // The socket is closed.
        }
    }

    private byte[] answer(short id, String name, int type, Conduct conduct) throws IOException {
        String lower = name.toLowerCase(Locale.ROOT);
        List<byte[]> found = records.getOrDefault(new Key(lower, type), List.of());
        int code = switch (conduct) {
            case FAILING -> SERVER_FAILURE;
            case REFUSING -> REFUSAL;
            default -> names.contains(lower) ? 0 : NO_SUCH_NAME;
        };
        if (code != 0 || (conduct == Conduct.STALE && type == PTR)) {
            found = List.of();
        } else if (conduct == Conduct.STALE && type == A && !found.isEmpty()) {
            found = List.of(new byte[] {127, 0, 0, (byte) 254});
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeShort(id);
        // An authoritative answer, with the flags for recursion.
        out.writeShort(0x8580 | code);
        out.writeShort(1);
        out.writeShort(found.size());
        out.writeInt(0);
        writeName(out, name);
        out.writeShort(type);
        out.writeShort(1);
        for (byte[] content : found) {
            // A pointer to the name in the question.
            out.writeShort(0xc00c);
            out.writeShort(type);
            out.writeShort(1);
            out.writeInt(0);
            out.writeShort(content.length);
            out.write(content);
        }
        return bytes.toByteArray();
    }

    @Override
    public void close() {
        socket.close();
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
