package dev.cairn.mvcc;

/**
 * The backend has failed and the store accepts no more writes. Changes after the last durable index exist only in the
 * log. The process should stop, because a failed sync must not be retried.
 */
public final class StoreFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StoreFailedException(Throwable cause) {
        super("the storage backend failed: " + cause.getMessage(), cause);
    }
}
