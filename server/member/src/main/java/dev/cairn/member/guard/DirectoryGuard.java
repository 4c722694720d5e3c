package dev.cairn.member.guard;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.config.ServerConfig;
import dev.cairn.incident.Incident;
import dev.cairn.loops.Duty;
import dev.cairn.member.guard.DirectoryIdFile.Content;
import dev.cairn.member.guard.GuardMachine.Event;
import dev.cairn.member.guard.GuardMachine.Knowledge;
import dev.cairn.member.guard.GuardMachine.Met;
import dev.cairn.member.guard.GuardMachine.OnTrial;
import dev.cairn.member.guard.GuardMachine.Published;
import dev.cairn.member.guard.GuardMachine.Refused;
import dev.cairn.member.guard.GuardMachine.State;
import dev.cairn.member.guard.GuardMachine.Tick;
import dev.cairn.member.guard.GuardMachine.Transition;
import dev.cairn.member.guard.GuardMachine.Verdict;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StopException;
import dev.cairn.threads.ThreadOwner;
import java.io.IOException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link GuardMachine}, and stores the IDs that it learns in the {@link DirectoryIdFile}. The guard holds back
 * Raft's incoming messages while a learned ID is not yet durable, and for good once the member is refused. Thread-safe
 * and non-blocking, except for the duty, which writes the file. The duty also runs the {@link Succession}.
 */
public final class DirectoryGuard implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryGuard.class);

    private final ServerConfig config;
    private final DirectoryIdFile file;
    private final boolean startedWithKeys;
    private final Supplier<Cluster.View> members;
    private final RaftInbox inbox;
    private final Runnable wake;
    private final Executor afterSync;
    private final GuardMachine machine;
    private final Succession succession;

    /** Also guards the changes of the state, and holding and releasing the inbox. */
    private final Object lock = new Object();

    /** The rejected peers that have been logged, so that each is logged only once. */
    @GuardedBy("lock")
    private final Set<Long> logged = new HashSet<>();

    private volatile State state;

    /** The current content of the file. Confined to the duty. */
    private Content written;

    /**
     * @param wake wakes the thread of the duty
     * @param afterSync runs a task at once, unless syncs return before the data is on disk, as in a simulation
     */
    public DirectoryGuard(
            ServerConfig config,
            DirectoryIdFile file,
            boolean startedWithKeys,
            Supplier<Cluster.View> members,
            RaftInbox inbox,
            Runnable wake,
            Executor afterSync) {
        this.config = config;
        this.file = file;
        this.startedWithKeys = startedWithKeys;
        this.members = members;
        this.inbox = inbox;
        this.wake = wake;
        this.afterSync = afterSync;
        written = file.found();
        MemberIdentity identity =
                new MemberIdentity(file.clusterId(), written.ids().owner());
        machine = new GuardMachine(config.forceNewCluster() && file.superseded().wereForcedBy(identity));
        state = GuardMachine.initial(written);
        succession = new Succession(file, () -> state, members, this::holdInbox, wake);
    }

    public Succession succession() {
        return succession;
    }

    private void holdInbox() {
        synchronized (lock) {
            inbox.hold();
        }
    }

    private DirectoryIds ids() {
        return state.known().ids();
    }

    /** The text of this member's {@link DirectoryIds}, which it sends to its peers. */
    public String introduction() {
        return ids().toString();
    }

    /** The random ID that distinguishes this bootstrap from others with the same cluster ID; 0 if there is none yet. */
    public long bootstrapId() {
        return ids().bootstrapId();
    }

    /** The ID of this member's data directory. */
    public long directory() {
        return ids().directory();
    }

    /**
     * Whether the peer that sent this introduction belongs to another bootstrap and was never a member of this cluster.
     * Its member ID then says nothing about the member that has the same ID here. While a forced cluster is pending,
     * its former members count as foreign too, so that they are not told to end as removed members.
     */
    public boolean isForeign(String introduction) {
        DirectoryIds theirs = DirectoryIds.parse(introduction);
        DirectoryIds ours = ids();
        return succession.isPending() || (theirs != null && ours.isForeignTo(theirs) && !ours.recognizes(theirs));
    }

    /** Whether messages may be exchanged with the peer that sent this introduction. Call it before delivering any. */
    public boolean admits(String introduction) {
        DirectoryIds theirs = DirectoryIds.parse(introduction);
        // A pending cluster has one member. If it was forced on the files of etcd, no ID keeps its former peers out.
        if (theirs == null || succession.isPending() || succession.hasStoodDown()) {
            return false;
        }
        if (isLeftOver(theirs)) {
            synchronized (lock) {
                log(Verdict.OWN_ID_DIFFERS, theirs);
            }
            return false;
        }
        return meet(theirs);
    }

    /**
     * Whether a stranger knows this restored member by its former directory. That may be a replica which was forgotten
     * in the restore, so it counts only if its cluster still has a quorum. An empty member believes any peer.
     */
    private boolean isLeftOver(DirectoryIds theirs) {
        return startedWithKeys
                && !state.served()
                && theirs.contradicts(ids())
                && !members.get().knows(theirs.owner());
    }

    /** Reports the call of a member that is connected to a quorum, with its cluster ID and its directory IDs. */
    public void calledByQuorum(long callerCluster, String introduction) {
        succession.calledByQuorum(callerCluster, introduction);
        DirectoryIds theirs = DirectoryIds.parse(introduction);
        if (theirs != null && callerCluster == file.clusterId() && !succession.isPending() && isLeftOver(theirs)) {
            meet(theirs);
        }
    }

    private boolean meet(DirectoryIds theirs) {
        synchronized (lock) {
            DirectoryIds before = ids();
            Verdict verdict = handle(new Met(theirs, members.get()));
            if (state instanceof Refused || !ids().equals(before)) {
                inbox.hold();
                wake.run();
            }
            log(verdict, theirs);
            report(verdict, theirs);
            return verdict == Verdict.ADMITTED;
        }
    }

    private Verdict handle(Event event) {
        synchronized (lock) {
            Transition transition = machine.step(state, event);
            state = transition.next();
            return transition.verdict();
        }
    }

    @GuardedBy("lock")
    private void log(Verdict verdict, DirectoryIds theirs) {
        String message = switch (verdict) {
            case ADMITTED, IGNORED -> null;
            case OTHER_BOOTSTRAP -> "ignoring a member of another bootstrap; see docs/concepts/recovery.md";
            case OWN_ID_DIFFERS -> "ignoring a member that knows the local member by another data directory";
            case PEER_ID_DIFFERS -> "ignoring a member whose data directory is new or restored; replace that member";
        };
        if (message == null) {
            logged.remove(theirs.owner());
        } else if (logged.size() < DirectoryIds.MEMBERS_MAX && logged.add(theirs.owner())) {
            LOG.atError()
                    .setMessage(message)
                    .addKeyValue("remote-peer-id", MemberIdentity.hex(theirs.owner()))
                    .addKeyValue("remote-directory-ids", theirs)
                    .addKeyValue("local-directory-ids", ids())
                    .log();
        }
    }

    /** Unlike the log, the diagnosis hears of every attempt, so that its finding lasts while the peer calls. */
    private static void report(Verdict verdict, DirectoryIds theirs) {
        Incident incident = switch (verdict) {
            case ADMITTED, IGNORED -> null;
            case OTHER_BOOTSTRAP -> Incident.PEER_OF_OTHER_FOUNDING;
            case OWN_ID_DIFFERS -> Incident.OWN_DIRECTORY_DIFFERS;
            case PEER_ID_DIFFERS -> Incident.PEER_DIRECTORY_DIFFERS;
        };
        if (incident != null) {
            ThreadOwner.report(incident, "peer " + MemberIdentity.hex(theirs.owner()));
        }
    }

    /** Reports that the member has been published through the log, and now serves clients. */
    public void published() {
        handle(new Published(members.get()));
        wake.run();
    }

    /** @throws StopException when its peers refuse the directory, or the member must stand down */
    @Override
    public int doWork(long nowNanos) throws IOException, StopException {
        succession.doWork(nowNanos);
        handle(new Tick(nowNanos, members.get()));
        State now = state;
        Knowledge known = now.known();
        if (now instanceof Refused) {
            throw known.peersOfOtherBootstrap().isEmpty()
                    ? DirectoryRefusal.byPeers(config, known.ids().owner(), known.peersWithOtherId(), !now.served())
                    : DirectoryRefusal.byOtherBootstrap(config, known.ids(), known.peersOfOtherBootstrap());
        }
        Content next = new Content(known.ids(), now.served());
        if (next.equals(written)) {
            return 0;
        }
        file.write(next);
        if (next.ids().bootstrapId() != written.ids().bootstrapId()) {
            LOG.atInfo()
                    .setMessage("stored the bootstrap ID of the cluster")
                    .addKeyValue("bootstrap-id", MemberIdentity.hex(next.ids().bootstrapId()))
                    .log();
        }
        written = next;
        afterSync.execute(() -> durable(next.ids()));
        return 1;
    }

    @Override
    public long nextDeadlineNanos() {
        Long wait = succession.deadlineNanos();
        if (wait != null) {
            // This is before the end of a trial.
            return wait;
        }
        return state instanceof OnTrial trial
                ? Objects.requireNonNullElse(trial.endNanos(), Long.MAX_VALUE)
                : Long.MAX_VALUE;
    }

    private void durable(DirectoryIds ids) {
        synchronized (lock) {
            if (ids.equals(ids()) && !(state instanceof Refused) && !succession.hasStoodDown()) {
                inbox.release();
            }
        }
    }
}
