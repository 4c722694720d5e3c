package dev.cairn.simulation;

import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Hooks for the typical mistakes of Raft implementations. The default methods are correct; each planted bug overrides
 * one of them, so that production code needs no switches.
 */
class PlantedBug {
    static final PlantedBug NONE = new PlantedBug();

    /** Whether history reports arrive. They would end a run with a bug before the check that is meant for it. */
    boolean comparesHistories() {
        return this == NONE;
    }

    /** The messages that a member sends instead of the given one. */
    List<Message> onSend(long from, Message message) {
        return List.of(message);
    }

    /** The messages that a member receives instead of the given one. */
    List<Message> onReceive(long to, Message message) {
        return List.of(message);
    }

    /** The message that a leader makes of the entries in its files, instead of the given one. */
    Message onReadBack(Message append) {
        return append;
    }

    /** The hard state that a member reads when it restarts. */
    HardState onRestart(HardState found) {
        return found;
    }

    /** Whether a restarting member finds the entries after one that was replaced. */
    boolean keepsReplacedEntries() {
        return false;
    }

    /**
     * The store that a restarting member opens.
     *
     * @param commit the commit index in the log
     * @param reopen opens the store again after it was closed
     */
    MvccStore onStore(MvccStore found, long commit, Supplier<MvccStore> reopen) {
        return found;
    }

    /** Whether disks report syncs as complete without doing them. */
    boolean disksLie() {
        return false;
    }

    /** Whether a leader answers linearizable reads without confirmation by a quorum. */
    boolean readsWithoutQuorum() {
        return false;
    }

    /** Called when these entries are durable in the log of a member. */
    void onDurable(SimProcess process, List<Entry> entries) {}

    /** Further duties for the housekeeping loop of a member that starts. */
    List<Duty> dutiesOf(SimProcess process) {
        return List.of();
    }

    /** The directory IDs that a member receives instead of the given ones. */
    String onIntroduction(String ids) {
        return ids;
    }

    /** Whether this failure only ends the process, so that the run goes on to worse effects of the bug. */
    boolean tolerates(Throwable failure) {
        return false;
    }

    /** Whether a member acts on directory IDs before their sync has ended. */
    boolean trustsIdsUnsynced() {
        return false;
    }

    /** Whether a directory gets a new ID at each start. */
    boolean losesDirectoryId() {
        return false;
    }

    /** Whether a repair leaves the damaged files in place. */
    boolean keepsDamagedFiles() {
        return false;
    }

    /** The record that a repair saves instead of the given one. */
    RepairRecord onRepairRecord(RepairRecord record) {
        return record;
    }

    /** What the supervisor sees of a failure of the member or of its start. */
    Throwable onFailure(Throwable failure) {
        return failure;
    }

    /** Whether a member that has once asked for a repair never tries its files again. */
    boolean decidesOnce() {
        return false;
    }

    /** What the supervisor takes for the scrub's finding. */
    @Nullable
    String onScrub(World world, SimProcess process, @Nullable String found) {
        return found;
    }

    /** Whether peers grant a repair without verifying their stores. */
    boolean skipsVerification() {
        return false;
    }

    /** Whether a repair takes all stores for equal. */
    boolean skipsHashes() {
        return false;
    }

    /** Whether an empty directory is replaced wherever its peer URL leads. */
    boolean trustsAnyAddress() {
        return false;
    }

    /** What a member with these flags takes for the answer at this URL; null stands for silence. */
    @Nullable
    Presence onPresence(ServerConfig config, String url, @Nullable Presence answer) {
        return answer;
    }

    /** Whether a member deletes its store instead of setting it aside. */
    boolean deletesOldStore() {
        return false;
    }

    /** The answer that a member under repair receives instead of the given one. */
    ReplaceResponse onAnswer(ReplaceRequest request, ReplaceResponse answer) {
        return answer;
    }
}
