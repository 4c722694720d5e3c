package dev.cairn.it.soak;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/**
 * What can happen to the cluster of a soak, two at a time. A new mechanism adds its row. Compactions, defragmentations,
 * snapshots, backups, long lists and locks need none, because they go on in every round.
 */
enum Disturbance {
    STALL_LOG(Target.ANY, (it, member) -> it.stall(member, "walBeforeSync")),
    STALL_STORE(Target.ANY, (it, member) -> it.stall(member, "beforeCommit")),
    STALL_APPLY(Target.ANY, (it, member) -> it.stall(member, "beforeApplyOneEntryNormal")),
    STALL_RAFT(Target.FROZEN, (it, member) -> it.stall(member, "raftBeforeAdvance")),
    STALL_EVENT_LOOP(Target.FROZEN, (it, member) -> it.stall(member, "beforeSendWatchResponse")),
    LARGE_VALUES(Target.ANY, Disturbances::putLargeValues),
    SORTS(Target.ANY, Disturbances::sortInTransactions),
    MANY_LEASES(Target.ANY, Disturbances::floodWithLeases),
    LARGE_DELETION(Target.ANY, Disturbances::deleteManyKeys),
    LEADER(Target.ANY, Disturbances::moveLeader),
    MEMBERS(Target.ANY, Disturbances::addAndRemoveLearner),
    USERS(Target.ANY, Disturbances::changeUsers),
    NOSPACE(Target.ANY, Disturbances::raiseAlarm),
    ETCD(Target.ANY, Disturbances::addAndRemoveEtcd),
    PAUSE(Target.PROCESS, Disturbances::pause),
    KILL(Target.PROCESS, Disturbances::kill),
    TERMINATE(Target.PROCESS, Disturbances::terminate),
    ISOLATE(Target.FROZEN, Disturbances::isolate),
    CUT_ONE_WAY(Target.FROZEN, Disturbances::cutOneWay),
    DAMAGE_STORE(Target.DATA, Disturbances::damageStore),
    DAMAGE_LOG(Target.DATA, Disturbances::damageLog),
    EMPTY_DISK(Target.DATA, Disturbances::emptyDisk);

    /** What a disturbance takes from its member. Only with {@link #ANY} must the leases of its clients live. */
    enum Target {
        ANY,
        /** The member may not reach the leader meanwhile. */
        FROZEN,
        /** The process does not run, so no other disturbance can have it. */
        PROCESS,
        /** The process ends, and repairs itself afterwards. */
        DATA;

        boolean takesProcess() {
            return this == PROCESS || this == DATA;
        }
    }

    /** Returns when the disturbance is over. */
    interface Action {
        void inflict(Disturbances disturbances, int member);
    }

    final Target target;
    final Action action;

    Disturbance(Target target, Action action) {
        this.target = target;
        this.action = action;
    }

    /** Each pair once, in the order of the table. A cluster of three cannot survive the loss of two members' data. */
    static List<List<Disturbance>> pairs() {
        List<List<Disturbance>> pairs = new ArrayList<>();
        for (Disturbance second : values()) {
            for (Disturbance first : EnumSet.range(STALL_LOG, second)) {
                if (first != second && first.target != Target.DATA) {
                    pairs.add(List.of(first, second));
                }
            }
        }
        return pairs;
    }
}
