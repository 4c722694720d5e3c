package dev.cairn.member.api;

/** Damage that a start has found. The member must not run on its files. */
public final class DamagedMemberException extends StartException {
    private final String damage;
    private final boolean incomplete;

    /** A file fails its own checks. */
    public DamagedMemberException(String damage) {
        this(damage, false);
    }

    private DamagedMemberException(String damage, boolean incomplete) {
        super(damage + "; see " + Runbook.DAMAGED_MEMBER.link());
        this.damage = damage;
        this.incomplete = incomplete;
    }

    /** Files are missing or do not belong together. The right ones may exist, on a volume that is not mounted. */
    public static DamagedMemberException incomplete(String what) {
        return new DamagedMemberException(what, true);
    }

    public boolean isIncomplete() {
        return incomplete;
    }

    /** What is damaged and where, without the advice. */
    public String damage() {
        return damage;
    }
}
