package dev.cairn.client;

public final class EtcdException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public enum Reason { UNAVAILABLE, OUTCOME_UNKNOWN, COMPACTED, LEASE_LOST, NO_SPACE, TOO_LARGE, DENIED, REFUSED, CLOSED }
    public EtcdException(Reason reason, String message) { throw new Error(); }
    public Reason reason() { throw new Error(); }
}
