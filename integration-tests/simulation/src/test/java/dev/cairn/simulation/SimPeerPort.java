package dev.cairn.simulation;

import dev.cairn.member.loop.RaftInbox;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.raft.message.Message;
import dev.cairn.virtual.PowerCut;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The peer port of a machine: passes what arrives from the network to the member that runs there, if one does. */
final class SimPeerPort implements SimNetwork.Host {
    private final World world;
    private final SimMember machine;
    private boolean dialled = true;

    SimPeerPort(World world, SimMember machine) {
        this.world = world;
        this.machine = machine;
    }

    /** From now on the machine takes no connections. Its own ones still carry Raft's messages, but no store. */
    void blockDials() {
        dialled = false;
    }

    /** Stands for the token of a process. A twin has another one than the machine at its address. */
    String token() {
        return (world.machineAt(machine.url()) == machine ? "" : "twin of ") + machine.url();
    }

    /** Whether this machine finds the process with this token at the URL. */
    boolean reaches(String url, String process) {
        SimMember found = world.names().resolve(machine, url);
        if (found == null) {
            return false;
        }
        SimPeerPort other = found.port();
        boolean connects = other == this || (other.dialled && world.network().connects(address(), other.address()));
        return (connects && other.token().equals(process)) || world.bug().trustsAnyAddress();
    }

    @Override
    public long address() {
        return machine.address();
    }

    @Override
    public long id() {
        return machine.id();
    }

    @Override
    public boolean isRunning() {
        return machine.process() != null;
    }

    @Override
    public SimNetwork.@Nullable Introduction introduction() {
        SimProcess process = machine.process();
        if (process == null || world.losses() == null) {
            return null;
        }
        return new SimNetwork.Introduction(
                process.cluster.identity().clusterId(), process.handshakes().introduction());
    }

    @Override
    public boolean admits(Message message, SimNetwork.@Nullable Introduction introduction) {
        SimProcess process = machine.process();
        return introduction == null
                || (process != null
                        && message.to() == id()
                        && process.cluster.identity().clusterId() == introduction.clusterId()
                        && process.handshakes().admits(message.from(), introduction.directoryIds()));
    }

    @Override
    public boolean receive(Message message, long sentAt) {
        SimProcess process = machine.process();
        if (process == null) {
            return false;
        }
        process.checks.receives(message, sentAt);
        return process.inbox.deliver(message);
    }

    @Override
    public boolean receiveSnapshot(Message message, byte[] database) {
        SimProcess process = machine.process();
        if (!dialled || process == null || !process.isAwake()) {
            return false;
        }
        try {
            SnapshotSink sink = process.incoming.receive(message);
            sink.write(ByteBuffer.wrap(database));
            sink.commit();
        } catch (PowerCut | IOException e) {
            machine.failed(e);
            return false;
        }
        return process.inbox.deliver(message);
    }

    @Override
    public void unreachable(long member) {
        report(inbox -> inbox.unreachable(member));
    }

    @Override
    public void gone(long member) {
        report(inbox -> inbox.gone(member));
    }

    @Override
    public void snapshotLost(long member) {
        report(inbox -> inbox.snapshotLost(member));
    }

    @Override
    public void snapshotDelivered(long member) {
        report(inbox -> inbox.snapshotDelivered(member));
    }

    private void report(Consumer<RaftInbox> event) {
        SimProcess process = machine.process();
        if (process != null) {
            event.accept(process.inbox);
        }
    }
}
