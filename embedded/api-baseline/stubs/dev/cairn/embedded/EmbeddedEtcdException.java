package dev.cairn.embedded;

public final class EmbeddedEtcdException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private EmbeddedEtcdException() {}
}
