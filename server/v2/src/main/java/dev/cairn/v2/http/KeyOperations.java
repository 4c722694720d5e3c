package dev.cairn.v2.http;

import dev.cairn.v2.KeyRequest;

/** Receives the operations on v2 keys of this member. Thread-safe; must return immediately. */
@FunctionalInterface
public interface KeyOperations {
    /** An operation was carried out, or was refused. */
    void done(KeyRequest.Intent intent, boolean success);
}
