package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.port.Endpoint;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The results of a query: it reads, waits for a change after the revision that it has read, and reads again. This suits
 * a query that selects a few keys, perhaps of a range that is too large for a {@link Mirror}.
 *
 * @param <T> the item that is reported for a page. An item that equals the one before is left out
 */
public final class Observation<T> implements ItemSource<T> {
    private final ClientContext caller;
    private final Query query;
    private final Function<Page, T> view;
    private @Nullable AsyncOperation<?> step;
    private @Nullable T reported;
    private long revision;
    private int generation;

    /** The member that has answered the last read. */
    private Optional<Endpoint> source = Optional.empty();

    public Observation(ClientContext caller, Query query, Function<Page, T> view) {
        this.caller = caller;
        this.query = query;
        this.view = view;
    }

    @Override
    public void next(Consumer<T> onItem, Consumer<EtcdException> onFailure) {
        Optional<Endpoint> answered = source;
        source = Optional.empty();
        if (answered.isEmpty()
                || caller.connection().hasLeft(answered)
                || generation != caller.connection().generation()) {
            read(onItem, onFailure);
        } else {
            step = ResumingWatch.firstChange(caller, query.keys(), revision);
            step.start(changed -> read(onItem, onFailure), onFailure);
        }
    }

    private void read(Consumer<T> onItem, Consumer<EtcdException> onFailure) {
        AsyncOperation<Page> reading = EtcdCalls.range(caller, query);
        step = reading;
        reading.start(
                page -> {
                    revision = page.revision();
                    generation = caller.connection().generation();
                    source = caller.connection().endpoints.current();
                    T item = view.apply(page);
                    if (item.equals(reported)) {
                        next(onItem, onFailure);
                    } else {
                        reported = item;
                        onItem.accept(item);
                    }
                },
                onFailure);
    }

    @Override
    public boolean canBeginAgain() {
        return reported != null;
    }

    @Override
    public void close() {
        if (step != null) {
            step.cancel();
        }
    }
}
