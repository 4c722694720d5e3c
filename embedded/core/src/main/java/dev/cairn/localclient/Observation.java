package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The results of a query: it reads, waits for a change after the revision that it has read, and reads again.
 *
 * @param <T> what is reported of a page. An item that equals the one before is left out
 */
final class Observation<T> implements ItemSource<T> {
    private final Caller caller;
    private final Query query;
    private final Function<Page, T> view;
    private CompletableFuture<T> reader = new CompletableFuture<>();
    private @Nullable EventStream changes;
    private @Nullable T reported;
    private long revision;
    private boolean closed;

    Observation(Caller caller, Query query, Function<Page, T> view) {
        this.caller = caller;
        this.query = query;
        this.view = view;
    }

    /** Completes at the first event of the stream, and if that cannot be told. Closes the stream. */
    static CompletableFuture<Void> firstChange(EventStream stream) {
        return stream.next().handle((events, failure) -> {
            stream.close();
            if (failure != null) {
                EtcdException cause = Errors.of(failure);
                if (cause.reason() != EtcdException.Reason.COMPACTED
                        && cause.reason() != EtcdException.Reason.TOO_LARGE) {
                    throw cause;
                }
            }
            return null;
        });
    }

    @Override
    public CompletableFuture<T> next() {
        reader = new CompletableFuture<>();
        if (closed) {
            close();
        } else if (reported == null) {
            read();
        } else {
            awaitChange();
        }
        return reader;
    }

    @Override
    public void close() {
        closed = true;
        reader.completeExceptionally(ItemSource.closedError());
        if (changes != null) {
            changes.close();
        }
    }

    private void read() {
        if (closed) {
            return;
        }
        caller.range(query).onClientThread(response -> report(Messages.page(query, response)), failure -> {
            if (failure.reason() == EtcdException.Reason.UNAVAILABLE) {
                read();
            } else {
                reader.completeExceptionally(failure);
            }
        });
    }

    private void report(Page page) {
        if (closed) {
            return;
        }
        revision = page.revision();
        T item = view.apply(page);
        if (item.equals(reported)) {
            awaitChange();
        } else {
            reported = item;
            reader.complete(item);
        }
    }

    private void awaitChange() {
        changes = new EventStream(caller, query.keys(), revision, false);
        firstChange(changes).whenComplete((changed, failure) -> {
            if (failure == null) {
                read();
            } else {
                reader.completeExceptionally(Errors.of(failure));
            }
        });
    }
}
