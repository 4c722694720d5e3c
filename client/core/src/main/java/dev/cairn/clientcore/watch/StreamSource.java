package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.Exchange;
import dev.cairn.clientcore.port.CallStream;
import io.grpc.MethodDescriptor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The items of a streaming call. It holds the items of one response, and asks for the next response when they are
 * taken.
 */
public abstract class StreamSource<Q, R, T> implements ItemSource<T>, Exchange.Handler<Q, R, R> {
    protected final Exchange<Q, R, R> exchange;
    protected final Deque<T> received = new ArrayDeque<>();
    private @Nullable Consumer<T> reader;
    private Consumer<EtcdException> failureHandler = cause -> {};
    private @Nullable EtcdException failure;
    private boolean opened;

    // The exchange calls its handler only after open().
    @SuppressWarnings("this-escape")
    protected StreamSource(ClientContext caller, MethodDescriptor<Q, R> method, boolean requiresLeader) {
        exchange = new Exchange<>(caller, method, requiresLeader, this);
    }

    @Override
    public final void next(Consumer<T> onItem, Consumer<EtcdException> onFailure) {
        reader = onItem;
        failureHandler = onFailure;
        if (opened) {
            serve();
        } else {
            opened = true;
            exchange.open();
        }
    }

    /** Gives the next item to a waiting reader. A subclass must call this after each response. */
    protected final void serve() {
        Consumer<T> waiting = reader;
        if (waiting != null && !received.isEmpty()) {
            reader = null;
            waiting.accept(received.remove());
        } else if (waiting != null && failure != null) {
            close();
            failureHandler.accept(failure);
        }
        if (received.isEmpty()) {
            exchange.stream().ifPresent(CallStream::next);
        }
    }

    /** The reader gets the failure after the items that came before it. */
    protected final void fail(EtcdException cause) {
        failure = cause;
        serve();
    }

    @Override
    public final boolean isRepeatable() {
        return true;
    }

    @Override
    public final R convert(R response) {
        return response;
    }

    @Override
    public final void onFailure(EtcdException cause) {
        fail(cause);
    }

    @Override
    public void close() {
        reader = null;
        received.clear();
        exchange.close();
    }
}
