package dev.cairn.backup.archive;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.UserTokens;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.apply.Alarms;
import dev.cairn.mvcc.Tables;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds what would keep a restored cluster from starting or from taking writes. It loads the small tables with the
 * classes that a member uses at its start. Stateless.
 */
final class StartCheck {
    private StartCheck() {}

    /** Returns a description of each obstacle. Does not change the tables. */
    static List<String> obstacles(Tables tables) {
        List<String> found = new ArrayList<>();
        try {
            for (String type : alarms(tables)) {
                found.add("a " + type + " alarm was active at this point, so the restored cluster refuses writes"
                        + " until 'etcdctl alarm disarm'");
            }
            new Lessor(tables, new LessorOptions(1, 0), ExpirySink.NONE, 0).restore();
            new AuthStore(tables, UserTokens.STATELESS).restore();
        } catch (IllegalStateException e) {
            found.add("a restored member cannot start: " + e.getMessage());
        }
        return found;
    }

    /** The types of the active alarms. */
    static List<String> alarms(Tables tables) {
        return Stream.of(AlarmType.CORRUPT, AlarmType.NOSPACE)
                .filter(new Alarms(tables)::isActive)
                .map(AlarmType::name)
                .toList();
    }
}
