package dev.cairn.member.api;

/** The files of a member are damaged in a way that neither the store nor the log can see by itself. */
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
