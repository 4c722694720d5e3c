package dev.cairn.member.stop;

import java.util.Locale;

/** The sections of {@code docs/operate/runbooks.md}, for messages and findings that tell the operator what to do. */
public enum Runbook {
    REPLACE_A_MEMBER,
    DAMAGED_MEMBER,
    LOST_QUORUM,
    NOSPACE,
    CORRUPT,
    DIFFERENT_DATA,
    FULL_DISK,
    SLOW_DISK,
    EXPIRED_CERTIFICATES,
    ROLLING_UPGRADE,
    RESTORE,
    MEMBER_DOWN,
    FREQUENT_ELECTIONS,
    NO_COMPACTION,
    STALE_BACKUPS,
    FORKED_BACKUPS,
    FAILING_AUDIT,
    HEAVY_CLIENTS;

    public String anchor() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public String link() {
        return "docs/operate/runbooks.md#" + anchor();
    }
}
