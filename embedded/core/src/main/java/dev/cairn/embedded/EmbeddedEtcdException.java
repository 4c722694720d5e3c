package dev.cairn.embedded;

/** A member cannot start, or the cluster cannot do what was asked. The message names the reason. */
public final class EmbeddedEtcdException extends RuntimeException {
    private static final long serialVersionUID = 1;

    EmbeddedEtcdException(String message) {
        super(message);
    }

    EmbeddedEtcdException(String message, Throwable cause) {
        super(message, cause);
    }
}
