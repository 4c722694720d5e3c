package dev.cairn.v2.http;

import dev.cairn.transport.http.HttpRequest;
import dev.cairn.v2.KeyRequest;
import java.util.concurrent.CompletionStage;

/** Checks permissions for the keys of the v2 API. Thread-safe; does not block. */
public interface KeyAccess {
    /**
     * Completes, on any thread, with whether the sender may make this request. If authentication is off, every request
     * is permitted.
     */
    CompletionStage<Boolean> permits(HttpRequest request, KeyRequest asked);
}
