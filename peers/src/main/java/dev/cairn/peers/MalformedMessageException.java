package dev.cairn.peers;

/** Another member sent bytes that violate the protocol. The connection must be closed. */
public final class MalformedMessageException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedMessageException(String reason) {
        super(reason);
    }
}
