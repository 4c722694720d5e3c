package dev.cairn.failpoint;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The fail points, with etcd's names. The code at each of them consists of one line: {@link #hit}, or {@link #returns}
 * or {@link #fail} where a term can do more than delay or end the process.
 *
 * <p>Thread-safe: any number of threads may pass a fail point while it is being set. Terms are executed on the thread
 * that passes; several threads can sleep at the same time.
 *
 * <p><b>Cost.</b> Every method first checks {@link FailPoints#ON}, a constant of the process. If it is false, the JIT
 * compiler removes the rest, and with it the call.
 */
public enum FailPoint {
    /** On the leader, before the messages of a Ready are sent to the peers. */
    RAFT_BEFORE_LEADER_SEND("raftBeforeLeaderSend"),
    /** Before the file and the record of a received snapshot are written. */
    RAFT_BEFORE_SAVE_SNAP("raftBeforeSaveSnap"),
    /** After both are written. */
    RAFT_AFTER_SAVE_SNAP("raftAfterSaveSnap"),
    /** Before entries and votes are appended and synced. */
    RAFT_BEFORE_SAVE("raftBeforeSave"),
    /** After they are synced. */
    RAFT_AFTER_SAVE("raftAfterSave"),
    /** Before a received snapshot replaces the log in memory. */
    RAFT_BEFORE_APPLY_SNAP("raftBeforeApplySnap"),
    /** After it has replaced the log. */
    RAFT_AFTER_APPLY_SNAP("raftAfterApplySnap"),
    /** After the log has released the segments that a snapshot covers. */
    RAFT_AFTER_WAL_RELEASE("raftAfterWALRelease"),
    /** On a member that is not the leader, before it sends messages that had to wait until entries were durable. */
    RAFT_BEFORE_FOLLOWER_SEND("raftBeforeFollowerSend"),
    /** Before the Raft core is notified that a part of a Ready is done. */
    RAFT_BEFORE_ADVANCE("raftBeforeAdvance"),
    /** Between writing the file and the record of any snapshot. The spelling is etcd's. */
    RAFT_BEFORE_WAL_SAVE_SNAPHOT("raftBeforeWALSaveSnaphot"),
    /** With a return term, messages that arrive on a peer's stream are dropped. */
    RAFT_DROP_HEARTBEAT("raftDropHeartbeat"),
    /** Before the log is synced. */
    WAL_BEFORE_SYNC("walBeforeSync"),
    /** After the log is synced. */
    WAL_AFTER_SYNC("walAfterSync"),
    /** Before the flusher begins a transaction. */
    BEFORE_START_DB_TXN("beforeStartDBTxn"),
    /** After the flusher has begun a transaction. */
    AFTER_START_DB_TXN("afterStartDBTxn"),
    /** Before the flusher's transaction commits. */
    BEFORE_COMMIT("beforeCommit"),
    /** After it has committed. */
    AFTER_COMMIT("afterCommit"),
    /** Before the applied index is written to the transaction. */
    COMMIT_BEFORE_PRE_COMMIT_HOOK("commitBeforePreCommitHook"),
    /** After it is written. */
    COMMIT_AFTER_PRE_COMMIT_HOOK("commitAfterPreCommitHook"),
    /** Before a revision becomes visible to readers. */
    BEFORE_WRITEBACK_BUF("beforeWritebackBuf"),
    /** After it has become visible. */
    AFTER_WRITEBACK_BUF("afterWritebackBuf"),
    /** After a received database has got its final name, and before its directory is synced. */
    SNAP_DB_RENAME_BEFORE_DIR_SYNC("snapDBRenameBeforeDirSync"),
    /** With {@code return("text")}, the sync of that directory fails, with that text as the reason. */
    SNAP_DB_DIR_SYNC_ERROR("snapDBDirSyncError"),
    /** Before a received store replaces the current one. */
    APPLY_BEFORE_OPEN_SNAPSHOT("applyBeforeOpenSnapshot"),
    /** After it has replaced the store, and before anything is restored from it. */
    APPLY_AFTER_OPEN_SNAPSHOT("applyAfterOpenSnapshot"),
    /** Before a membership change is applied. */
    BEFORE_APPLY_ONE_CONF_CHANGE("beforeApplyOneConfChange"),
    /** Before any other entry is applied. */
    BEFORE_APPLY_ONE_ENTRY_NORMAL("beforeApplyOneEntryNormal"),
    /** After a call has arrived and this member's role has been looked up. */
    AFTER_IS_MEMBER_EXIST("afterIsMemberExist"),
    /** Before the member publishes its attributes to the cluster. */
    BEFORE_PUBLISHING("beforePublishing"),
    /** Before the transaction commits that stores the revision of a compaction. */
    COMPACT_BEFORE_COMMIT_SCHEDULED_COMPACT("compactBeforeCommitScheduledCompact"),
    /** After it has committed. */
    COMPACT_AFTER_COMMIT_SCHEDULED_COMPACT("compactAfterCommitScheduledCompact"),
    /** At the start of a batch of a compaction. */
    COMPACT_AFTER_ACQUIRED_BATCH_TX_LOCK("compactAfterAcquiredBatchTxLock"),
    /** Before a batch is committed. */
    COMPACT_BEFORE_COMMIT_BATCH("compactBeforeCommitBatch"),
    /** After it is committed. */
    COMPACT_AFTER_COMMIT_BATCH("compactAfterCommitBatch"),
    /** Before the compaction is recorded as finished. */
    COMPACT_BEFORE_SET_FINISHED_COMPACT("compactBeforeSetFinishedCompact"),
    /** After that record is durable. */
    COMPACT_AFTER_SET_FINISHED_COMPACT("compactAfterSetFinishedCompact"),
    /** In a defragmentation, before the store is copied. */
    DEFRAG_BEFORE_COPY("defragBeforeCopy"),
    /** In a defragmentation, before the copy replaces the store. */
    DEFRAG_BEFORE_RENAME("defragBeforeRename"),
    /**
     * With {@code return("text")}, defragmentation fails to open the file for the copy, with that text as the reason.
     */
    DEFRAG_OPEN_FILE_ERROR("defragOpenFileError"),
    /** With {@code return("text")}, defragmentation fails to copy the store, with that text as the reason. */
    DEFRAGDB_FAIL("defragdbFail"),
    /** Before each chunk of a {@code RangeStream} is read. */
    BEFORE_RANGE_STREAM_CHUNK("beforeRangeStreamChunk"),
    /** Before events are sent to a watcher. */
    BEFORE_SEND_WATCH_RESPONSE("beforeSendWatchResponse"),
    /** When the primary lessor renews a lease, before it checks whether a checkpoint must be cleared. */
    BEFORE_CHECKPOINT_IN_LEASE_RENEW("beforeCheckpointInLeaseRenew"),
    /** Before this member looks up the remaining time of a lease. */
    BEFORE_LOOKUP_WHEN_LEASE_TIME_TO_LIVE("beforeLookupWhenLeaseTimeToLive"),
    /** The same, for a request that another member has forwarded. */
    BEFORE_LOOKUP_WHEN_FORWARD_LEASE_TIME_TO_LIVE("beforeLookupWhenForwardLeaseTimeToLive"),
    /** Before a lease is renewed for a request that another member has forwarded. */
    BEFORE_SERVE_HTTP_LEASE_RENEW("beforeServeHTTPLeaseRenew"),

    // The steps of "etcdutl recover".

    /** After the store is copied, and before the log is applied to the copy. */
    RECOVER_BEFORE_REPLAY("recoverBeforeReplay"),
    /** After the copy is exported, and before the export is restored. */
    RECOVER_BEFORE_RESTORE("recoverBeforeRestore"),
    /** Before the new store, and again before the new log, is moved next to the old one. */
    RECOVER_BEFORE_STAGE("recoverBeforeStage"),
    /** Before the record that decides the exchange gets its name. */
    RECOVER_BEFORE_COMMIT("recoverBeforeCommit"),
    /** Before each rename or deletion of the exchange. */
    RECOVER_BEFORE_EXCHANGE("recoverBeforeExchange"),

    // The steps of a repair, which etcd does not have.

    /** After the member has recorded that it needs a repair, and before it asks a peer. */
    REPAIR_BEFORE_ASK("repairBeforeAsk"),
    /** On the peer, after it has removed the old member. */
    REPAIR_AFTER_REMOVE("repairAfterRemove"),
    /** On the peer, after it has added the learner, and before it responds. */
    REPAIR_AFTER_ADD("repairAfterAdd"),
    /** After the member has received its new ID, and before it records it. */
    REPAIR_BEFORE_SAVE_ID("repairBeforeSaveID"),
    /** Before each file or directory is set aside. */
    REPAIR_BEFORE_SET_ASIDE("repairBeforeSetAside"),
    /** Before the new store and log are created. */
    REPAIR_BEFORE_JOIN("repairBeforeJoin"),
    /** After they are created, and before that is recorded. */
    REPAIR_AFTER_JOIN("repairAfterJoin"),
    /** Before the learner proposes its promotion. */
    REPAIR_BEFORE_PROMOTE("repairBeforePromote");

    private static final Map<String, FailPoint> BY_NAME = new TreeMap<>();

    static {
        for (FailPoint point : values()) {
            BY_NAME.put(point.etcdName, point);
        }
    }

    private final String etcdName;

    /** The terms that are executed at this fail point; null if it is disabled. */
    private volatile @Nullable Terms terms;

    FailPoint(String etcdName) {
        this.etcdName = etcdName;
    }

    /** The name that is used to control this fail point. */
    public String etcdName() {
        return etcdName;
    }

    /** Passes the fail point. This may take time or end the process. */
    public void hit() {
        if (FailPoints.ON) {
            pass();
        }
    }

    /** Passes the fail point. Returns true if the caller must take its alternative path. */
    public boolean returns() {
        return FailPoints.ON && Argument.NONE.equals(pass());
    }

    /**
     * Passes the fail point. Throws the exception created from the text if a {@code return("text")} term was executed.
     */
    public <X extends Exception> void fail(Function<String, X> failure) throws X {
        if (FailPoints.ON) {
            Argument argument = pass();
            if (argument != null && argument.kind() == Argument.Kind.TEXT) {
                throw failure.apply(argument.text());
            }
        }
    }

    /** Executes the terms. Returns the argument of a return term; null if none was executed. */
    @Nullable
    Argument pass() {
        Terms current = terms;
        Terms.Term term = current == null ? null : current.next();
        return term == null ? null : Actions.perform(term, etcdName);
    }

    /** Returns the fail point with this name; null if there is none. */
    static @Nullable FailPoint named(String name) {
        return BY_NAME.get(name);
    }

    /** All fail points, sorted by name. */
    static Iterable<FailPoint> inOrder() {
        return BY_NAME.values();
    }

    @Nullable
    Terms terms() {
        return terms;
    }

    void set(@Nullable Terms newTerms) {
        terms = newTerms;
    }
}
