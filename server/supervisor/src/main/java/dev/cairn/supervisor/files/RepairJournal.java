package dev.cairn.supervisor.files;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.RepairRecord.Step;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.IOException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the steps of a repair or a join on the disk, and logs and counts them. Each step is durable when its method
 * returns. Confined to the thread of the {@code Supervisor}.
 */
public final class RepairJournal {
    private static final Logger LOG = LoggerFactory.getLogger(RepairJournal.class);

    private final RepairFiles files;
    private final boolean autoRepair;
    private final Supplier<RepairMetrics> metrics;
    private RepairRecord record = RepairRecord.NONE;

    public RepairJournal(RepairFiles files, boolean autoRepair, Supplier<RepairMetrics> metrics) {
        this.files = files;
        this.autoRepair = autoRepair;
        this.metrics = metrics;
    }

    /** The current content of {@code repair.json}. */
    public RepairRecord record() {
        return record;
    }

    public void load() throws IOException {
        record = files.load();
    }

    /** Follows a successful start, which has reset the steps JOINING and FOUNDING in the file. */
    public void started() {
        if (record.step() == Step.JOINING) {
            metrics.get().joined.increment();
        }
        if (record.step() == Step.JOINING || record.step() == Step.FOUNDING) {
            record = record.at(Step.NONE);
        }
    }

    /** Records the current members. Also deletes the store of an earlier repair if the disk is short of space. */
    public void recordMembers(Cluster cluster, boolean keepsRequest) {
        boolean asked = keepsRequest && record.step() == Step.ASKING;
        RepairRecord current = new RepairRecord(
                asked ? Step.ASKING : Step.NONE,
                asked ? record.reason() : RepairReason.NONE,
                cluster.identity(),
                cluster.view().members());
        try {
            if (!current.equals(record) && (autoRepair || record.step() != Step.NONE)) {
                save(current);
            }
            if (autoRepair) {
                files.makeRoom();
            }
        } catch (IOException e) {
            LOG.warn("repair: failed to update the files for a later repair: {}", GoErrors.text(e));
        }
    }

    public void recordRequest(RepairRecord request) throws IOException {
        if (record.step() != Step.ASKING) {
            metrics.get().begun.increment();
        }
        save(request);
        LOG.atError()
                .setMessage("repair: begun; this member asks for its replacement")
                .addKeyValue("reason", request.reason().text())
                .log();
    }

    public void recordSuccessor(RepairRecord successor) throws IOException {
        FailPoint.REPAIR_BEFORE_SAVE_ID.hit();
        // Clear set-aside before saving the record. Afterwards, it may already hold files of this repair.
        files.clearSetAside(successor.identity().memberId());
        LOG.atInfo()
                .setMessage("repair: the cluster has replaced this member")
                .addKeyValue(
                        "old-member-id", MemberIdentity.hex(record.identity().memberId()))
                .addKeyValue(
                        "local-member-id",
                        MemberIdentity.hex(successor.identity().memberId()))
                .log();
        save(successor);
        metrics.get().replaced.increment();
    }

    public void moveFiles(boolean deletable) throws IOException {
        if (record.step() == Step.SETTING_ASIDE) {
            files.setAside(deletable);
            save(record.at(Step.JOINING));
            metrics.get().setAside.increment();
            LOG.info("repair: set the old files aside");
            files.makeRoom();
        }
    }

    public void save(RepairRecord next) throws IOException {
        files.save(next);
        record = next;
    }
}
