package dev.cairn.member.api;

/** Damage that a start, the scrub or a comparison with peers has found. The member must not run on its files. */
public final class DamagedMemberException extends StartException {
    private static final long serialVersionUID = 1L;

    private final String damage;

    public DamagedMemberException(String damage) {
        super(damage + "; see " + Runbook.DAMAGED_MEMBER.link());
        this.damage = damage;
    }

    /** What is damaged and where, without the advice. */
    public String damage() {
        return damage;
    }
}
