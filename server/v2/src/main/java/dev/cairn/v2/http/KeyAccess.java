package dev.cairn.v2.http;

import dev.cairn.transport.http.HttpRequest;
import dev.cairn.v2.KeyRequest;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Checks permissions for the keys of the v2 API. Thread-safe; does not block. */
public interface KeyAccess {
    /**
     * Identifies the sender, and completes on any thread. The result tells whether the sender may make this request, by
     * the users and roles at the time at which it is asked. If authentication is off, every request is permitted.
     */
    CompletionStage<BooleanSupplier> permits(HttpRequest request, KeyRequest asked);
}
