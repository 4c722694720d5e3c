package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.SnapshotFormat;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Stands for the connections of a member to its peers: checks what it sends, and passes it to the network. */
final class SimPeers implements MemberEnvironment.Peers {
    private final World world;
    private final SimProcess process;
    private final SimMember machine;
    private final OutgoingSnapshots snapshots;
    private final SimReports reports;
    private final MessageFilter filter;

    SimPeers(
            World world,
            SimMember machine,
            SimProcess process,
            RaftInbox inbox,
            MessageFilter filter,
            SimReports reports) {
        this.filter = filter;
        this.reports = reports;
        this.world = world;
        this.machine = machine;
        this.process = process;
        snapshots = new OutgoingSnapshots(
                machine.bootstrap().identity(), process.store, process::execute, inbox::snapshotLost);
    }

    @Override
    public void send(List<Message> ready) {
        List<Message> messages = ready.stream()
                .map(message -> process.checks.isReadBack(message) ? world.bug().onReadBack(message) : message)
                .toList();
        messages.forEach(this::checkRemembered);
        messages.forEach(process.checks::sends);
        messages.forEach(message -> reports.introduceTo(message.to()));
        List<Message> others = new ArrayList<>(messages);
        others.removeIf(message -> {
            boolean snapshot = message.type() == MessageType.SNAP;
            if (snapshot && process.readsWholeStore()) {
                // Each member gets both formats, as if servers that know only etcd's came and went.
                var format = message.term() % 3 == 0 ? SnapshotFormat.DATABASE : SnapshotFormat.STORE_STREAM;
                snapshots.send(message, format, source -> world.network().sendSnapshot(machine.id(), source));
            }
            return snapshot;
        });
        world.network().send(machine.id(), others);
    }

    @Override
    public void sendReport(ByteString report) {
        reports.send(report);
    }

    /** A response shows that Raft has taken a message of the member that it goes to. */
    private void checkRemembered(Message message) {
        if (world.losses() != null
                && world.checked()
                && message.type().name().endsWith("_RESP")
                && message.type() != MessageType.READ_INDEX_RESP
                && !machine.volume().remembers(message.to())) {
            throw new AssertionError("identity: " + machine + " answers a member that its disk does not know");
        }
    }

    @Override
    public int activePeers() {
        return (int) others().filter(this::isActive).count();
    }

    @Override
    public @Nullable Member longestActive(List<Member> members) {
        return members.stream()
                .filter(member -> isActive(member.id()))
                .findFirst()
                .orElse(null);
    }

    private LongStream others() {
        return process.cluster.view().members().stream().mapToLong(Member::id).filter(member -> member != machine.id());
    }

    @Override
    public boolean isActive(long member) {
        return world.network().isConnected(machine.id(), member);
    }

    @Override
    public boolean isActiveSince(long member, long nanos) {
        return isActive(member);
    }

    @Override
    public void connectTo(Cluster.View view) {
        // Every member that knows an address is answered, so the core has to cope with messages of removed members.
        view.members().forEach(member -> filter.reportServer(member.id(), true));
    }
}
