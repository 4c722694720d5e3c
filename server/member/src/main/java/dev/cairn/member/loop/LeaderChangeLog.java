package dev.cairn.member.loop;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs changes of the leader with the messages that operators search for. Confined to the Raft loop. */
public final class LeaderChangeLog {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderChangeLog.class);

    private final String self;
    private long leader;

    public LeaderChangeLog(long memberId) {
        this.self = Long.toHexString(memberId);
    }

    /** @param now the ID of the leader; 0 for none */
    public void onLeader(long now, long term) {
        long before = leader;
        if (now == before) {
            return;
        }
        leader = now;
        if (now == 0) {
            LOG.info("raft.node: {} lost leader {} at term {}", self, Long.toHexString(before), term);
        } else if (before == 0) {
            LOG.info("raft.node: {} elected leader {} at term {}", self, Long.toHexString(now), term);
        } else {
            LOG.info(
                    "raft.node: {} changed leader from {} to {} at term {}",
                    self,
                    Long.toHexString(before),
                    Long.toHexString(now),
                    term);
        }
    }
}
