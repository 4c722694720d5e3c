package dev.cairn.it.oracle;

import com.google.protobuf.Message;
import dev.cairn.it.kit.OpenCall;
import dev.cairn.it.kit.StubClient;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** One of the two servers of a run, with its client. Confined to the run's thread. */
final class Peer implements AutoCloseable {
    private static final long CALL_LIMIT_SECONDS = 30;

    private final String name;
    private StubClient client;
    private final LeaseNames leases = new LeaseNames();
    private final Map<String, String> tokens =
            new HashMap<>(Map.of(Call.FORGER, "abcdefghijklmnop.3", Call.MUMBLER, "mumble mumble"));
    private final UnaryOperator<Message> fault;

    /** @param fault modifies responses, to verify that differences are found; otherwise the identity */
    Peer(String name, String target, UnaryOperator<Message> fault) {
        this.name = name;
        this.fault = fault;
        this.client = StubClient.of(target).withLargeResponses();
    }

    /** Makes a call through another member of the same cluster, whose client stays open. */
    Outcome call(Call call, StubClient member) {
        StubClient own = client;
        client = member;
        try {
            return call(call);
        } finally {
            client = own;
        }
    }

    Outcome call(Call call) {
        Message request = leases.toServer(nameless(call));
        Channel as = as(call.speaker());
        List<Message> messages = new ArrayList<>();
        String status = Outcome.OK;
        try {
            if (call.rpc().method().getType() == MethodType.BIDI_STREAMING) {
                messages.add(exchange(as, call.rpc(), request));
            } else {
                Iterator<Message> responses =
                        ClientCalls.blockingServerStreamingCall(as, call.rpc().method(), options(), request);
                while (responses.hasNext()) {
                    messages.add(responses.next());
                }
            }
        } catch (StatusRuntimeException e) {
            Status failure = e.getStatus();
            status = failure.getCode() + ": " + failure.getDescription();
        }
        if (isNameOfServersChoice(call) && !messages.isEmpty()) {
            leases.bind(((LeaseGrantRequest) call.request()).getID(), ((LeaseGrantResponse) messages.get(0)).getID());
        }
        if (call.request() instanceof AuthenticateRequest login && !messages.isEmpty()) {
            tokens.put(login.getName(), ((AuthenticateResponse) messages.get(0)).getToken());
        }
        messages.replaceAll(message -> fault.apply(leases.fromServer(message)));
        return new Outcome(messages, status);
    }

    WatchLane openWatch() {
        return openWatch(Call.NOBODY);
    }

    WatchLane openWatch(String speaker) {
        return new WatchLane(name, as(speaker), response -> fault.apply(leases.fromServer(response)));
    }

    /** Whether there is a token for the speaker. */
    boolean hasToken(String speaker) {
        return tokens.containsKey(speaker);
    }

    private Channel as(String speaker) {
        String token = tokens.get(speaker);
        return (token == null ? client : client.withToken(token)).channel();
    }

    @Override
    public void close() {
        client.close();
    }

    /** For a lease whose ID the server should choose, the run uses a name; in the request this is ID 0. */
    private static Message nameless(Call call) {
        return isNameOfServersChoice(call)
                ? ((LeaseGrantRequest) call.request()).toBuilder().setID(0).build()
                : call.request();
    }

    private static boolean isNameOfServersChoice(Call call) {
        return call.rpc() == Rpc.LEASE_GRANT
                && CallSource.isServersChoice(((LeaseGrantRequest) call.request()).getID());
    }

    private static CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(CALL_LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    /** Sends one request on its own stream and returns the response. */
    private static Message exchange(Channel as, Rpc rpc, Message request) {
        OpenCall<Message, Message> call = new OpenCall<>(as, rpc.method(), request);
        try {
            return call.next();
        } finally {
            call.halfClose();
        }
    }
}
