package dev.cairn.dns;

/** A name could not be looked up. The message is etcd's. */
public final class UnknownNameException extends Exception {
    private static final long serialVersionUID = 1L;

    private final String reason;

    public UnknownNameException(String name, String reason) {
        super("lookup " + name + ": " + reason);
        this.reason = reason;
    }

    /** Whether the name is known not to exist. Otherwise the name servers have failed. */
    public boolean isAbsent() {
        return reason.equals(NameRecords.NO_SUCH_HOST);
    }

    /** The message without the name. */
    String reason() {
        return reason;
    }
}
