package dev.cairn.etcdutl.member;

import dev.cairn.config.ConfigException;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * {@code etcdutl member replace}: gives a stopped member a new ID and no data. It leaves the record with which a repair
 * ends, so the server needs no other settings, and promotes itself. Stateless.
 *
 * <p>A repetition begins anew, because a learner that has run once must not return without its log.
 */
public final class MemberReplacement {
    private MemberReplacement() {}

    /** @param patience how long to wait for a server that uses the files; zero for no limit */
    public static void run(MemberSettings settings, MembershipSteps cluster, Duration patience, PrintWriter out)
            throws ConfigException, IOException, StartException, InterruptedException {
        String name = settings.name();
        MemberSelector self = new MemberSelector(settings.peerUrls(), name);
        try (LocalFiles files = new LocalFiles(settings, patience)) {
            OptionalLong old = cluster.remove(self, /* mustExist= */ false, /* force= */ false, out);
            if (old.isPresent()) {
                cluster.disarm(old.getAsLong(), out);
            }
            FailPoint.REPAIR_BEFORE_SET_ASIDE.hit();
            files.vacate(out);
            MemberListResponse joined = cluster.addInTurn(name, settings.peerUrls());
            var learner = self.require(joined.getMembersList());
            FailPoint.REPAIR_BEFORE_SAVE_ID.hit();
            files.save(new RepairRecord(
                    RepairRecord.Step.JOINING,
                    RepairReason.Cause.REPLACED.reason(),
                    new MemberIdentity(joined.getHeader().getClusterId(), learner.getID()),
                    joined.getMembersList().stream()
                            .map(each -> new Member(
                                    each.getID(),
                                    each.getPeerURLsList(),
                                    each.getIsLearner(),
                                    each.getName(),
                                    each.getClientURLsList()))
                            .toList()));
            out.println("Added member " + MemberSelector.describe(learner) + ". Start it with Cairn, and with its"
                    + " present settings. It votes when it has caught up.");
        }
    }
}
