package dev.cairn.cluster.peer;

import dev.cairn.member.entry.V2Entry;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.storage.install.EtcdMembership;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.install.V2Store;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import java.io.IOException;

/**
 * Sends and receives whole stores, for members that need log entries which were dropped. Thread-safe.
 *
 * @param dropsV2Keys whether a snapshot of etcd 3.5 is accepted although its v2 store has keys, which are left out
 */
public record SnapshotExchange(OutgoingSnapshots outgoing, IncomingSnapshots incoming, boolean dropsV2Keys) {
    /** Starts to receive a database. Blocks. */
    SnapshotSink receive(Message message) throws IOException {
        Snapshot snapshot = message.snapshot();
        if (snapshot != null && !dropsV2Keys) {
            V2Store v2 = V2Store.read(snapshot.data());
            if (v2.anyKey().isPresent() && EtcdMembership.usesV2Store(v2.cluster())) {
                throw new IOException("the snapshot contains keys of the v2 API, such as "
                        + v2.anyKey().get() + ", which would be lost here; " + V2Entry.REMEDY);
            }
        }
        return incoming.receive(message);
    }
}
