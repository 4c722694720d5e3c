package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.threads.FairExecutor;
import dev.cairn.transport.calls.MethodTable;
import dev.cairn.transport.calls.RequestLimits;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.StreamingBody;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Converts HTTP requests below {@code /v3/} to calls, and their responses back. Thread-safe; requests are handled on
 * the event loops of their connections, where the responses complete too.
 *
 * <p>Calls with a single request read the first JSON value of the body; an empty body is an empty message. Calls with a
 * stream of requests read one value after the other; a malformed value ends the client's side of the call, like the end
 * of the body. Streamed responses are sent as lines, and the headers with the first line. An upgrade request turns any
 * call into a web socket.
 */
public final class Gateway implements HttpHandler {
    /** The gateway handles all paths below this prefix. */
    public static final String PREFIX = "/v3/";

    /** An older prefix for the same calls. */
    public static final String OLD_PREFIX = "/v3beta/";

    private static final String FORM = "application/x-www-form-urlencoded";

    private final MethodTable methods;
    private final ServerStreamTracer.Factory tracers;
    private final int messageBytesMax;
    private final FairExecutor decoders;
    private final boolean console;
    private final JsonMessageReader reader = new JsonMessageReader();

    /**
     * @param services the services of the client port, including their interceptors
     * @param tracers creates a tracer for every call
     * @param messageBytesMax maximum length of a request in its binary form
     * @param decoders decodes dense requests
     * @param console see {@link HttpOrigin}
     */
    public Gateway(
            List<ServerServiceDefinition> services,
            ServerStreamTracer.Factory tracers,
            int messageBytesMax,
            FairExecutor decoders,
            boolean console) {
        this.decoders = decoders;
        this.console = console;
        this.tracers = tracers;
        this.messageBytesMax = messageBytesMax;
        this.methods = new MethodTable(services);
        for (MethodDescriptor<?, ?> method : Routes.all().values()) {
            methods.require(method);
        }
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        if (WebSocketUpgrade.isWanted(request)) {
            HttpResponse refused = WebSocketUpgrade.refusal(request);
            return CompletableFuture.completedFuture(refused != null ? refused : upgraded(request));
        }
        String override = request.header("x-http-method-override");
        boolean form = request.method().equals("POST") && FORM.equals(request.header("content-type"));
        String method =
                form && override != null && !override.isEmpty() ? override.toUpperCase(Locale.ROOT) : request.method();
        MethodDescriptor<?, ?> called = Routes.find(request.path());
        if (called == null || !method.equals("POST")) {
            return CompletableFuture.completedFuture(
                    HttpResponses.error(called == null ? HttpResponses.NOT_FOUND : HttpResponses.METHOD_NOT_ALLOWED));
        }
        CallHeaders headers;
        try {
            headers = CallHeaders.of(request.headers());
        } catch (JsonFormatException e) {
            return CompletableFuture.completedFuture(HttpResponses.error(invalid(e)));
        }
        // If there is an override, etcd first reads the body as a form, so the call receives an empty body.
        boolean read = form && override != null && !override.isEmpty();
        return call(called, headers, read ? new byte[0] : request.body(), connection(request));
    }

    /**
     * In a stream of requests, each message must take effect when it arrives: a lease may expire before the last one.
     */
    @Override
    public boolean respondsEarly(HttpRequest head) {
        MethodDescriptor<?, ?> called = Routes.find(head.path());
        return called != null
                && !called.getType().clientSendsOneMessage()
                && head.method().equals("POST")
                && !FORM.equals(head.header("content-type"))
                && !WebSocketUpgrade.isWanted(head);
    }

    private static HttpConnection connection(HttpRequest request) {
        HttpConnection connection = request.connection();
        if (connection == null) {
            throw new IllegalArgumentException("request has no connection");
        }
        return connection;
    }

    private <Q, R extends Message> CompletionStage<HttpResponse> call(
            MethodDescriptor<Q, ?> called, CallHeaders headers, byte[] body, HttpConnection connection) {
        MethodDescriptor<Q, R> method = typed(called);
        StreamingBody arriving = method.getType().clientSendsOneMessage() ? null : connection.body();
        JsonRequests<Q> requests = requestsOf(method, connection);
        if (arriving == null) {
            requests.addWholeBody(body);
        }
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        Runnable start = () -> readBody(
                arriving, valueBytesMax(connection), requests, start(method, headers, connection, requests, response));
        if (method.getType().clientSendsOneMessage()) {
            requests.whenDecoded(() -> startWithOnly(requests, start, response));
            startWithOnly(requests, start, response);
        } else {
            start.run();
        }
        return response;
    }

    private <Q> JsonRequests<Q> requestsOf(MethodDescriptor<Q, ?> method, HttpConnection connection) {
        JsonRequests<Q> requests = new JsonRequests<>(reader, method, connection, decoders);
        // The client may leave while its request is decoded. The call replaces this task when it starts.
        connection.whenLost(requests::close);
        return requests;
    }

    /** Starts a call with a single request, unless that is malformed, refused, or still being decoded. */
    private static void startWithOnly(
            JsonRequests<?> requests, Runnable start, CompletableFuture<HttpResponse> response) {
        try {
            if (requests.takeOnly()) {
                start.run();
            }
            return;
        } catch (JsonFormatException e) {
            response.complete(HttpResponses.error(invalid(e)));
        } catch (StatusRuntimeException e) {
            response.complete(HttpResponses.error(e.getStatus()));
        } catch (RuntimeException e) {
            response.completeExceptionally(e);
        }
        requests.close();
    }

    private <Q, R extends Message> GatewayCall<Q, ?> start(
            MethodDescriptor<Q, R> method,
            CallHeaders headers,
            HttpConnection connection,
            JsonRequests<Q> requests,
            CompletableFuture<HttpResponse> response) {
        if (Routes.waitsWithoutLimit(method)) {
            connection.endWithInput();
        } else {
            connection.endSoonAfterInput();
        }
        GatewayCall<Q, ?> call;
        if (method.getType().serverSendsOneMessage()) {
            call = open(method, headers, connection, requests, new HttpResponses.One(response, connection.eventLoop()));
        } else {
            HttpResponses.Lines lines = new HttpResponses.Lines(response, connection.eventLoop());
            call = open(method, headers, connection, requests, lines);
            lines.whenWritable(call::onWritable);
        }
        call.start(headers);
        return call;
    }

    private void readBody(
            @Nullable StreamingBody body, int valueBytesMax, JsonRequests<?> requests, GatewayCall<?, ?> call) {
        if (body == null) {
            return;
        }
        RequestStream intake =
                new RequestStream(requests, valueBytesMax, body::read, length -> call.refuse(length, valueBytesMax));
        requests.whenTaken(intake::drain);
        body.readBy(new StreamingBody.Reader() {
            @Override
            public void part(byte[] part) {
                requests.add(part);
                call.onRequests();
                intake.drain();
            }

            @Override
            public void end() {
                requests.complete();
                call.onRequests();
            }
        });
    }

    /** Maximum length of a request in JSON. */
    private int valueBytesMax(HttpConnection connection) {
        return RequestLimits.bodyBytesMax(messageBytesMax, connection.memory().port());
    }

    private HttpResponse upgraded(HttpRequest request) {
        MethodDescriptor<?, ?> called = Routes.find(request.path());
        if (called == null) {
            return WebSocketUpgrade.accepted(
                    request, new WebSocketSession.FinalMessage(MessageWriter.error(HttpResponses.NOT_FOUND)));
        }
        CallHeaders headers;
        try {
            headers = CallHeaders.of(WebSocketUpgrade.headers(request));
        } catch (JsonFormatException e) {
            return WebSocketUpgrade.accepted(
                    request, new WebSocketSession.FinalMessage(MessageWriter.error(invalid(e))));
        }
        return WebSocketUpgrade.accepted(request, session(called, headers, connection(request)));
    }

    private <Q, R extends Message> WebSocketSession<Q> session(
            MethodDescriptor<Q, ?> called, CallHeaders headers, HttpConnection connection) {
        MethodDescriptor<Q, R> method = typed(called);
        JsonRequests<Q> requests = requestsOf(method, connection);
        return new WebSocketSession<>(
                connection.eventLoop(), requests, method.getType(), valueBytesMax(connection), session -> {
                    GatewayCall<Q, ?> call = open(method, headers, connection, requests, session);
                    call.start(headers);
                    return call;
                });
    }

    private <Q, R extends Message> GatewayCall<Q, ?> open(
            MethodDescriptor<Q, R> method,
            CallHeaders headers,
            HttpConnection connection,
            GatewayCall.Requests<Q> requests,
            GatewayCall.Output output) {
        ServerStreamTracer tracer = tracers.newServerStreamTracer(method.getFullMethodName(), headers.metadata());
        return GatewayCall.create(
                methods.require(method), method, connection, tracer, requests, output, messageBytesMax, console);
    }

    @SuppressWarnings("unchecked") // The responses of etcd's generated methods are messages.
    private static <Q, R extends Message> MethodDescriptor<Q, R> typed(MethodDescriptor<Q, ?> method) {
        return (MethodDescriptor<Q, R>) method;
    }

    private static Status invalid(JsonFormatException error) {
        return Status.INVALID_ARGUMENT.withDescription(error.getMessage());
    }
}
