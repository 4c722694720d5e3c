package dev.cairn.rpc.concurrency;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.rpc.WatchService;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Translates errors of inner calls for the client. In etcd, inner calls go through a client, which keeps the message of
 * each error it knows but loses its code. Stateless.
 */
public final class ErrorTranslation {
    private static final Set<String> KNOWN =
            Arrays.stream(EtcdError.values()).map(EtcdError::message).collect(Collectors.toUnmodifiableSet());

    private ErrorTranslation() {}

    /**
     * An error that says that the member stops keeps its code, because clients switch to another member by that code.
     */
    static Status ofInner(Status inner) {
        String text = inner.getDescription();
        if (text == null || !KNOWN.contains(text) || text.equals(EtcdError.STOPPED.message())) {
            return inner;
        }
        return Status.UNKNOWN.withDescription(text);
    }

    /** A refused watch gives its reason as text, which may begin with the code. */
    public static Status ofWatch(WatchResponse refused) {
        Status code =
                refused.getCancelReason().equals(WatchService.NO_ROOM) ? Status.RESOURCE_EXHAUSTED : Status.UNKNOWN;
        return code.withDescription(EtcdError.descriptionIn(refused.getCancelReason()));
    }
}
