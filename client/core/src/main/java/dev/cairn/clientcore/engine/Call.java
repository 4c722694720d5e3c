package dev.cairn.clientcore.engine;

import dev.cairn.client.ClientStatistics;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A request with one response. It is repeated for as long as that is safe and may help. */
public final class Call<Q, R, T> extends AsyncOperation<T> implements Exchange.Handler<Q, R, T> {
    private static final long PATIENCE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PATIENCE_GROWTH_NANOS_MAX = TimeUnit.MINUTES.toNanos(2);

    public enum Kind {
        /** The request needs no leader. */
        LOCAL_READ,
        /** The request does no harm if it runs twice. */
        REPEATABLE,
        /** The request is repeated only after a refusal. */
        WRITE
    }

    private final Connection connection;
    private final Q request;
    private final ClientStatistics.RequestType type;
    private final Kind kind;
    private final Function<R, T> conversion;
    private final Exchange<Q, R, T> exchange;

    /** This timer ends an attempt at a member that is frozen, for calls that outlast the caller's timeout. */
    private final ClientThread.Timer patience;

    private long patienceNanos;
    private long sentNanos;

    /** The time at which the call began. It is negative before that. */
    private long begunNanos = -1;

    public Call(ClientContext caller, MethodDescriptor<Q, R> method, Q request, Kind kind, Function<R, T> conversion) {
        this.connection = caller.connection();
        this.request = request;
        this.type = Counters.typeOf(method);
        this.kind = kind;
        this.conversion = conversion;
        this.exchange = new Exchange<>(caller, method, kind != Kind.LOCAL_READ, this);
        this.patience = connection.thread.newTimer(this::retryUnanswered);
        this.patienceNanos = Math.max(PATIENCE_NANOS_MIN, ClientTime.nanosOf(caller.timeout()));
    }

    public static <Q, R> Call<Q, R, R> repeatable(ClientContext caller, MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(caller, method, request, Kind.REPEATABLE, Function.identity());
    }

    public static <Q, R> Call<Q, R, R> write(ClientContext caller, MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(caller, method, request, Kind.WRITE, Function.identity());
    }

    /**
     * Repeats the call with more time. Over a slow network, a long response would never arrive if each attempt had the
     * same time.
     */
    private void retryUnanswered() {
        if (connection.endpoints.isRemote() && exchange.isSent() && patienceNanos < PATIENCE_GROWTH_NANOS_MAX) {
            patienceNanos *= 2;
        }
        exchange.retry(Exchange.NO_RESPONSE);
    }

    /** Returns the problem that has kept the call from its response so far. */
    String obstacle() {
        return exchange.obstacle();
    }

    /** Returns the start time of the attempt that got the response. */
    public long sentNanos() {
        return sentNanos;
    }

    @Override
    protected void begin() {
        begunNanos = connection.thread.now();
        exchange.open();
    }

    @Override
    public Q request() {
        sentNanos = connection.thread.now();
        if (kind != Kind.WRITE) {
            patience.set(patienceNanos);
        }
        return request;
    }

    @Override
    public boolean isRepeatable() {
        return kind != Kind.WRITE;
    }

    @Override
    public T convert(R response) {
        return conversion.apply(response);
    }

    @Override
    public void onResponse(T response) {
        succeed(response);
    }

    @Override
    public void onEnd(Status status) {
        Reason reason = kind == Kind.WRITE ? Errors.reasonOfWrite(status) : Errors.reasonOfRead(status);
        if (reason == Reason.UNAVAILABLE) {
            exchange.retry(Errors.textOf(status));
        } else {
            fail(new EtcdException(reason, exchange.describe(Errors.textOf(status))));
        }
    }

    @Override
    public void onFailure(EtcdException failure) {
        fail(failure);
    }

    @Override
    public EtcdException unfinished(Reason reason, String why) {
        return new EtcdException(
                kind == Kind.WRITE && exchange.isSent() ? Reason.OUTCOME_UNKNOWN : reason,
                reason == Reason.CLOSED ? why : why + ": " + exchange.obstacle());
    }

    @Override
    protected void cleanUp() {
        patience.cancel();
        exchange.close();
        if (begunNanos >= 0) {
            connection.counters.countRequest(type, connection.thread.now() - begunNanos);
        }
    }
}
