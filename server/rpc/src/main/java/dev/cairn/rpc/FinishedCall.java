package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.admin.diagnosis.ClientTable.Client;
import dev.cairn.admin.diagnosis.ClientTable.Kind;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * A unary call that its service has answered, as all meters read it.
 *
 * @param client the row of its caller
 * @param request null if none has arrived
 * @param response as the service has sent it, which may be encoded; null after an error
 * @param nanos the time since the request has arrived
 */
record FinishedCall(
        ServerCall<?, ?> call,
        Client client,
        Kind kind,
        @Nullable MessageLite request,
        @Nullable Object response,
        Status status,
        long nanos) {
    MethodDescriptor<?, ?> method() {
        return call.getMethodDescriptor();
    }
}
