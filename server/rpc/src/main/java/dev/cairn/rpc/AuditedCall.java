package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.member.request.Revocation;
import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Holds the response of a call back until its {@link CallAudit} has the outcome. Its listener is confined to the event
 * loop; any thread may end the call.
 */
final class AuditedCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    /** What the call has reported before its end. */
    private sealed interface Effect {
        record None() implements Effect {}

        /** The record of an inner write says all that there is to say about the success of the call. */
        record Recorded() implements Effect {}

        record Revoked(Revocation ended) implements Effect {}

        /** The call has its record, so a later effect needs one of its own. */
        record Late() implements Effect {}
    }

    private final CallAudit audit;
    private final boolean unary;
    private final boolean waitsAfterWriting;

    /** Set until the call is recorded, by its end or its cancellation. */
    private final AtomicReference<@Nullable Message> pending = new AtomicReference<>();

    private final AtomicReference<Effect> effect = new AtomicReference<>(new Effect.None());
    private @Nullable R response;

    /** @param waitsAfterWriting whether the call succeeds only some time after its inner write, as a lock does */
    AuditedCall(ServerCall<Q, R> call, CallAudit audit, boolean waitsAfterWriting) {
        super(call);
        this.audit = audit;
        this.waitsAfterWriting = waitsAfterWriting;
        this.unary = call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
    }

    /** The listener of a call with one request. Services begin such a call when the client has closed its side. */
    ServerCall.Listener<Q> around(ServerCall.Listener<Q> service) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service) {
            private boolean over;

            @Override
            public void onMessage(Q request) {
                over = over || !admit((Message) request);
                if (!over) {
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                Message request = pending.get();
                if (unary || request == null) {
                    begin();
                } else {
                    audit.announce(request, Context.current().wrap(this::begin));
                }
            }

            private void begin() {
                if (!over) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onCancel() {
                over = true;
                // A write may still be applied.
                end(null, Status.CANCELLED, () -> {});
                super.onCancel();
            }

            @Override
            public void onComplete() {
                over = true;
                super.onComplete();
            }
        };
    }

    /** Returns false after it has refused the call. */
    private boolean admit(Message request) {
        audit.rememberUser();
        pending.set(request);
        if (audit.isBlocked(request)) {
            close(CallAudit.BLOCKED, new Metadata());
            return false;
        }
        return true;
    }

    /** The call has ended a lease. If it was cancelled before, its record has no keys, so it gets another. */
    void revoked(Revocation ended) {
        if (effect.getAndSet(new Effect.Revoked(ended)) instanceof Effect.Late) {
            audit.revoked(ended, () -> {});
        }
    }

    /** Records the keys that an inner call of this one has written, or may have. Then responds. */
    void wrote(Message request, @Nullable Object result, Status status, Runnable respond) {
        List<AuditRecord.Keys> keys = audit.keysWrittenBy(request, result, status);
        if (keys.isEmpty()) {
            respond.run();
            return;
        }
        if (!waitsAfterWriting) {
            effect.updateAndGet(before -> before instanceof Effect.Late ? before : new Effect.Recorded());
        }
        audit.wrote(keys, result, status, respond);
    }

    @Override
    public void sendMessage(R message) {
        if (unary) {
            response = message;
        } else {
            super.sendMessage(message);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        R last = response;
        // Work that is still queued may keep this call after its end, but must not keep the response.
        response = null;
        end(last, status, () -> {
            if (last != null) {
                super.sendMessage(last);
            }
            super.close(status, trailers);
        });
    }

    private void end(@Nullable R result, Status status, Runnable respond) {
        Message request = pending.getAndSet(null);
        if (request == null) {
            respond.run();
            return;
        }
        switch (effect.getAndSet(new Effect.Late())) {
            case Effect.Revoked(Revocation ended) -> audit.revoked(ended, respond);
            case Effect.Recorded _ when status.isOk() -> respond.run();
            case Effect.Recorded _, Effect.None _, Effect.Late _ -> audit.ended(request, result, status, respond);
        }
    }
}
