package dev.cairn.member;

import com.google.protobuf.ByteString;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.guard.PeerAdmission;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.loop.PeerSender;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.request.Revocation;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.member.version.VersionMonitor;
import dev.cairn.raft.message.Message;
import dev.cairn.threads.ThreadOwner;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the core of a member takes from outside: time, random numbers, directories, other members, and
 * threads. The wake-up methods may be called by any thread and must not block.
 */
public interface MemberEnvironment {
    void wakeRaft();

    /** Like {@link #wakeRaft}, but may run the loop on the calling thread, which must hold no lock. */
    default void runRaft() {
        wakeRaft();
    }

    void wakeLog();

    void wakeLogReader();

    void wakeApply();

    void wakeWatch();

    void wakeHouse();

    /** The clock for deadlines, leases and duties. Any thread. */
    NanoClock clock();

    /** The time of day, from which the IDs of requests start. */
    long wallClockMillis();

    /** The sum of all jumps of a virtual clock, by which leases age in addition to {@link #clock}. Any thread. */
    default long skippedNanos() {
        return 0;
    }

    /** This member has revoked an expired lease. Apply loop. */
    default void leaseExpired(Revocation ended) {}

    /** A lease has ended by an entry of this user that no request of this member waits for. Apply loop. */
    default void leaseEnded(String user, Revocation ended) {}

    /** The status has a new leader or none, or this member has a new role. Raft loop. */
    default void leaderChanged() {}

    /** Always the same limits. */
    MemberLimits limits();

    /** Creates the pools of the core. */
    ThreadOwner threads();

    /** A random number from 0 to {@code bound - 1}. Any thread. */
    long randomBelow(long bound);

    /** The stores that leaders have sent. Always the same object. */
    ReceivedStores receivedStores();

    /** The executor on which reads of the calling thread complete if they have to wait. Any thread. */
    Executor readExecutor();

    /** Runs slow tasks: defragmenting, and waiting for the last readers of replaced stores. */
    Executor storeWork();

    /**
     * Creates the connections to the other members, which a {@link PeerAdmission} with this filter guards. Called once.
     */
    Peers connect(Cluster cluster, RaftInbox inbox, MessageFilter filter);

    /** Creates the way to the leader's lessor, which may be this member's own. Called once. */
    LeaderLessor leaderLessor(Replication replication, Lessor lessor, LeaseRenewals renewals);

    /** Queries the versions of the other members. */
    VersionMonitor.MemberVersions versions();

    /** Queries the hashes of these other members. */
    PeerHashes hashes(Cluster cluster, Duration timeout, Predicate<Member> asked);

    /** This member has been removed from its cluster. Called on the apply loop, possibly more than once. */
    void removed();

    /**
     * Returns the receiver of messages about durable log writes, called on the log loop. It differs from the Raft
     * loop's only if a sync returns before the data is on disk, as in a simulation.
     */
    default Consumer<Message> onDurable(Consumer<Message> raft) {
        return raft;
    }

    /**
     * Returns the listener for applied entries, called on the apply loop. An implementation may add listeners to the
     * core's.
     */
    default ApplyLoop.EntryListener onApplied(ApplyLoop.EntryListener core) {
        return core;
    }

    /** The other members, as the loops see them. */
    interface Peers extends PeerSender, PeerActivity {
        /** The number of connected other members. Any thread. */
        int activePeers();

        /** The one of these members that has been connected for longest; null when none is connected. Any thread. */
        @Nullable
        Member longestActive(List<Member> members);

        /** Connects to exactly the other members in this view from now on. Apply loop. */
        void connectTo(Cluster.View view);

        /** Sends a {@link DivergenceGuard#report} to the connected members. It may get lost. Any thread. */
        void sendReport(ByteString report);
    }
}
