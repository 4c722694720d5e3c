package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyCache.View;
import dev.cairn.client.Query;
import dev.cairn.clientcore.engine.ClientContext;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The states of a range, taken from a {@link Mirror}. Changes that come faster than they are taken make one item.
 *
 * @param <T> the item that is reported for a view. An item that equals the one before is left out
 */
public final class MirrorObservation<T> implements ItemSource<T> {
    private final Mirror mirror;
    private final Function<View, T> conversion;
    private @Nullable Consumer<T> reader;
    private Consumer<EtcdException> failureHandler = cause -> {};
    private @Nullable View unreported;
    private @Nullable T reported;
    private @Nullable EtcdException failure;
    private boolean started;

    public MirrorObservation(ClientContext caller, Query query, Function<View, T> conversion) {
        this.conversion = conversion;
        this.mirror = new Mirror(
                caller,
                query,
                (view, events) -> {
                    unreported = view;
                    serve();
                },
                cause -> {
                    failure = cause;
                    serve();
                });
    }

    @Override
    public void next(Consumer<T> onItem, Consumer<EtcdException> onFailure) {
        reader = onItem;
        failureHandler = onFailure;
        if (started) {
            serve();
        } else {
            started = true;
            mirror.start();
        }
    }

    private void serve() {
        Consumer<T> waiting = reader;
        if (waiting == null) {
            return;
        }
        T item = unreported == null ? null : conversion.apply(unreported);
        unreported = null;
        if (item != null && !item.equals(reported)) {
            reported = item;
            reader = null;
            waiting.accept(item);
        } else if (failure != null) {
            EtcdException cause = failure;
            reader = null;
            failure = null;
            started = false;
            failureHandler.accept(cause);
        }
    }

    @Override
    public boolean canBeginAgain() {
        return reported != null;
    }

    @Override
    public void close() {
        reader = null;
        mirror.close();
    }
}
