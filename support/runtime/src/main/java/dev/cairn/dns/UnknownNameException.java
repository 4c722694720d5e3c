package dev.cairn.dns;

/** A name could not be looked up. The message is etcd's. */
public final class UnknownNameException extends Exception {
    private static final long serialVersionUID = 1L;

    public UnknownNameException(String name, String reason) {
        super("lookup " + name + ": " + reason);
    }
}
