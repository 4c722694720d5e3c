package dev.cairn.member.api;

/** A replica has a fault of its own, and stops so that its cluster does not suffer. The message says what to do. */
public final class StoppedReplicaException extends RuntimeException {
    private final Runbook runbook;

    public StoppedReplicaException(String reason, Runbook runbook) {
        super("the replica stops, because " + reason);
        this.runbook = runbook;
    }

    public Runbook runbook() {
        return runbook;
    }
}
