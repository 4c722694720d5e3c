package dev.cairn.simulation;

import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.peers.MalformedMessageException;
import dev.cairn.peers.MessageFormat;
import dev.cairn.peers.SnapshotSource;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network between members. Each message is encoded in the format of the peer protocol and delivered separately.
 * Messages are lost, duplicated, reordered and delayed according to {@link Faults}, and pass the {@link Links}.
 */
final class SimNetwork {
    /** The fault rates of the network. Immutable. */
    record Faults(int lossPerMille, int repeatPerMille, int slowPerMille, long slowNanosMax) {
        static final Faults NONE = new Faults(0, 0, 0, 1);
    }

    /** What a member presents with each of its messages. */
    record Introduction(long clusterId, String directoryIds) {}

    /** The machine that receives a member's messages. */
    interface Host {
        /** The ID of its first member. Links belong to the machine, also when a repair has given it another ID. */
        long address();

        /** The ID of its current member. */
        long id();

        /** Whether the member is running. */
        boolean isRunning();

        /** What the member presents; null if it has no directory IDs. */
        @Nullable
        Introduction introduction();

        /** Whether the member takes this message from a sender that presents this. */
        boolean admits(Message message, @Nullable Introduction introduction);

        /** @return false if the member is not running */
        boolean receive(Message message, long sentAt);

        /** The last message to this member was lost. */
        void unreachable(long member);

        /** This member refuses connections. */
        void gone(long member);

        /** @return false if the snapshot was not accepted */
        boolean receiveSnapshot(Message message, byte[] database);

        /** The snapshot for this member was lost. */
        void snapshotLost(long member);

        /** This member has received the snapshot. */
        void snapshotDelivered(long member);
    }

    private static final long LATENCY_MIN = 100_000;
    private static final long LATENCY_RANGE = 1_500_000;
    private static final long LATE_CALL_RANGE = 15_000_000_000L;
    private static final long TRANSFER_RANGE = 300_000_000;

    private final SimScheduler scheduler;
    private final TreeMap<Long, Host> hosts = new TreeMap<>();
    private final Links links;
    private final boolean ordered;
    private final PlantedBug bug;
    private Faults faults = Faults.NONE;
    private Consumer<Message> listener = message -> {};
    private int lateCallsPerMille;
    private long lateCallsEnd;
    private long lost;
    private int snapshots;
    private boolean called;

    /** @param ordered whether each link keeps the order of Raft's messages */
    SimNetwork(SimScheduler scheduler, boolean ordered, PlantedBug bug) {
        this.links = new Links(scheduler);
        this.ordered = ordered;
        this.scheduler = scheduler;
        this.bug = bug;
    }

    void join(long member, Host host) {
        hosts.put(member, host);
    }

    /** As {@link #join}, unless the member has a machine already. */
    void introduce(long member, Host host) {
        hosts.putIfAbsent(member, host);
    }

    void become(Faults newFaults) {
        faults = newFaults;
    }

    /** Cuts the link in this direction. */
    void cut(long from, long to, long nanos) {
        links.cut(address(from), address(to), nanos);
    }

    /** The link keeps the messages in this direction, and delivers them after this time. */
    void hold(long from, long to, long nanos) {
        links.hold(address(from), address(to), nanos);
    }

    /** A connection from one member to another is refused, whether or not the link works. */
    void refuse(long from, long to) {
        Host host = hosts.get(from);
        if (host != null) {
            later(() -> host.gone(to));
        }
    }

    void healAll() {
        links.healAll();
    }

    /**
     * Reports to all connected members that this member's machine refuses connections, or that another host does so on
     * its behalf.
     */
    void refuse(long member) {
        hosts.forEach((other, host) -> later(() -> {
            if (other != member && connects(other, member)) {
                host.gone(member);
            }
        }));
    }

    long lost() {
        return lost;
    }

    boolean isCut(long from, long to) {
        return links.isCut(address(from), address(to));
    }

    /** Whether the link works in both directions. */
    boolean connects(long one, long other) {
        return !isCut(one, other) && !isCut(other, one);
    }

    private long address(long member) {
        Host host = hosts.get(member);
        return host == null ? member : host.address();
    }

    /** Whether the member runs, the link to it works in both directions, and the two admit each other. */
    boolean isConnected(long from, long to) {
        Host host = hosts.get(to);
        return host != null
                && host.isRunning()
                && host.id() == to
                && connects(from, to)
                && !conflict(hosts.get(from), host);
    }

    private static boolean conflict(@Nullable Host one, Host other) {
        Introduction first = one == null ? null : one.introduction();
        Introduction second = other.introduction();
        return first != null
                && second != null
                && (first.clusterId() != second.clusterId()
                        || DirectoryIds.conflict(first.directoryIds(), second.directoryIds()));
    }

    /** Transmits the messages of a member. */
    void send(long from, List<Message> messages) {
        for (Message original : messages) {
            for (Message message : bug.onSend(from, original)) {
                transmit(from, message);
            }
        }
    }

    /** Transmits a request or a response that is no message of Raft, unless it is lost. */
    void call(long from, long to, Runnable arrival) {
        called = true;
        if (!chance(faults.lossPerMille())) {
            long late = chance(lateCallsPerMille) ? scheduler.random().nextLong(LATE_CALL_RANGE) : 0;
            long nanos = delay() + late;
            if (late > 0) {
                lateCallsEnd = Math.max(lateCallsEnd, scheduler.now() + nanos);
            }
            links.send(address(from), address(to), nanos, false, () -> {
                if (!isCut(from, to)) {
                    arrival.run();
                }
            });
        }
    }

    /** From now on, this share of the calls arrives up to many seconds late. */
    void delayCalls(int perMille) {
        lateCallsPerMille = perMille;
    }

    /** When the last of the late calls arrives. It may still add a member that has been stopped since. */
    long lateCallsEnd() {
        return lateCallsEnd;
    }

    boolean hasCarriedCalls() {
        return called;
    }

    /** Transmits a snapshot. It is delivered completely or not at all, and the sender is notified of the result. */
    void sendSnapshot(long from, SnapshotSource source) {
        Message message = source.message();
        listener.accept(message);
        byte[] encoded = encode(message);
        Introduction introduction = introduction(from);
        byte[] database;
        try (InputStream stream = source.open()) {
            database = stream.readAllBytes();
        } catch (IOException e) {
            throw new AssertionError("cannot read a snapshot", e);
        }
        long to = message.to();
        boolean loses = chance(20 * faults.lossPerMille());
        long nanos = LATENCY_MIN + scheduler.random().nextLong(TRANSFER_RANGE);
        links.send(address(from), address(to), nanos, false, () -> {
            Host sender = hosts.get(from);
            Host receiver = hosts.get(to);
            boolean delivered = !loses
                    && !isCut(from, to)
                    && receiver != null
                    && receiver.admits(message, introduction)
                    && receiver.receiveSnapshot(decode(encoded), database);
            source.release(delivered);
            if (delivered) {
                snapshots++;
            } else {
                lost++;
            }
            if (sender != null) {
                later(() -> {
                    if (delivered) {
                        sender.snapshotDelivered(to);
                    } else {
                        sender.snapshotLost(to);
                    }
                });
            }
        });
    }

    /** The number of delivered snapshots. */
    int snapshots() {
        return snapshots;
    }

    /** Sets the listener that is called with each message before it is transmitted. */
    void listen(Consumer<Message> newListener) {
        listener = newListener;
    }

    private void transmit(long from, Message message) {
        listener.accept(message);
        long to = message.to();
        boolean loses = chance(faults.lossPerMille());
        if (isCut(from, to) || loses || !hosts.containsKey(to)) {
            lose(from, message);
            return;
        }
        byte[] bytes = encode(message);
        Introduction introduction = introduction(from);
        // Forwarded proposals are never duplicated, since a duplicate would be a second proposal, for etcd's members
        // too. In reality this does not happen: connections do not duplicate messages, and no member sends a proposal
        // twice.
        boolean mayRepeat = message.type() != MessageType.PROP;
        int copies = mayRepeat && chance(faults.repeatPerMille()) ? 2 : 1;
        long sentAt = scheduler.now();
        for (int i = 0; i < copies; i++) {
            links.send(
                    address(from), address(to), delay(), ordered, () -> deliver(from, to, bytes, introduction, sentAt));
        }
    }

    private long delay() {
        long delay = LATENCY_MIN + scheduler.random().nextLong(LATENCY_RANGE);
        return chance(faults.slowPerMille()) ? delay + scheduler.random().nextLong(faults.slowNanosMax()) : delay;
    }

    private @Nullable Introduction introduction(long member) {
        Host host = hosts.get(member);
        return host == null ? null : host.introduction();
    }

    private void deliver(long from, long to, byte[] bytes, @Nullable Introduction introduction, long sentAt) {
        Message message = decode(bytes);
        Host host = hosts.get(to);
        if (isCut(from, to) || host == null || !host.admits(message, introduction)) {
            lose(from, message);
            return;
        }
        for (Message changed : bug.onReceive(to, message)) {
            if (!host.receive(changed, sentAt)) {
                lose(from, changed);
            }
        }
    }

    /** The sender is notified of a lost message after a delay, and not in all cases. */
    private void lose(long from, Message message) {
        lost++;
        Host sender = hosts.get(from);
        if (sender == null) {
            return;
        }
        if (message.type() == MessageType.SNAP) {
            later(() -> sender.snapshotLost(message.to()));
        } else if (chance(300)) {
            later(() -> sender.unreachable(message.to()));
        }
    }

    private void later(Runnable report) {
        scheduler.after(scheduler.random().nextLong(LATENCY_RANGE), "report", report);
    }

    private boolean chance(int perMille) {
        return perMille > 0 && scheduler.random().nextInt(1000) < perMille;
    }

    private static byte[] encode(Message message) {
        ByteBuf buffer = Unpooled.buffer(MessageFormat.sizeOf(message));
        MessageFormat.write(message, buffer);
        byte[] bytes = new byte[buffer.readableBytes()];
        buffer.readBytes(bytes);
        return bytes;
    }

    private static Message decode(byte[] bytes) {
        try {
            return MessageFormat.read(Unpooled.wrappedBuffer(bytes), bytes.length);
        } catch (MalformedMessageException e) {
            throw new AssertionError("a member cannot read what another has sent", e);
        }
    }
}
