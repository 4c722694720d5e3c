package dev.cairn.clientcore.kv;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.engine.Errors;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the rest of a {@linkplain Page#isPartial partial} page, at its revision. If memory or time runs out, the result
 * stays partial instead of failing: its caller may follow the pages itself, or need only the count. All listings of a
 * connection share one bound on memory.
 */
public final class RemainingPages extends AsyncOperation<Page> {
    private static final Logger LOG = LoggerFactory.getLogger(RemainingPages.class);

    private final ClientContext caller;
    private final Connection connection;
    private final AsyncOperation<Page> firstRead;

    /**
     * The query of the first page. It is null for a page of a transaction, which cannot be read again and must not
     * fail after the commit.
     */
    private final @Nullable Query query;

    private final List<KeyValue> keyValues = new ArrayList<>();
    private @Nullable Page first;
    private Optional<Query> rest = Optional.empty();
    private long bytes;
    private int generation;

    private RemainingPages(ClientContext caller, AsyncOperation<Page> firstRead, @Nullable Query query) {
        this.caller = caller;
        this.connection = caller.connection();
        this.firstRead = firstRead;
        this.query = query;
    }

    public static RemainingPages of(ClientContext caller, Query query) {
        return new RemainingPages(caller, EtcdCalls.range(caller, query), query);
    }

    /** Completes a page of a transaction that was sent in this generation of the cluster. This listing never fails. */
    static RemainingPages after(ClientContext caller, Page page, int generation) {
        RemainingPages listing = new RemainingPages(caller, AsyncOperation.of(page), null);
        listing.generation = generation;
        return listing;
    }

    @Override
    protected void begin() {
        run(firstRead, this::beginWith, this::fail);
    }

    private void beginWith(Page page) {
        if (!page.isPartial()) {
            succeed(page);
            return;
        }
        release();
        first = page;
        if (query != null) {
            generation = connection.generation();
        }
        add(page);
    }

    private void add(Page page) {
        long added = page.keyValuesSoFar().stream()
                .mapToLong(ApiMessages::heapBytesOf)
                .sum();
        bytes += added;
        connection.listedBytes += added;
        keyValues.addAll(page.keyValuesSoFar());
        rest = page.next();
        if (rest.isEmpty()) {
            succeed(new Page(keyValues, page.revision(), keyValues.size(), rest));
        } else if (connection.listedBytes >= connection.bytesMax) {
            stop("the running reads take a quarter of the memory budget");
        } else {
            read(ApiMessages.nextPage(page, connection.bytesMax).orElseThrow());
        }
    }

    private void read(Query next) {
        run(
                EtcdCalls.range(caller, next),
                page -> {
                    if (isObsolete()) {
                        failed(next, Errors.clusterReplaced());
                    } else {
                        add(page);
                    }
                },
                failure -> failed(next, isObsolete() ? Errors.clusterReplaced() : failure));
    }

    private boolean isObsolete() {
        return generation != connection.generation();
    }

    private void failed(Query next, EtcdException failure) {
        if (failure.reason() == Reason.TOO_LARGE && next.limit() > 1) {
            read(ApiMessages.shorterPage(next));
        } else if (query == null) {
            stop(String.valueOf(failure.getMessage()));
        } else if (failure.reason() == Reason.COMPACTED && query.revision() == 0) {
            run(EtcdCalls.range(caller, query), this::beginWith, this::fail);
        } else {
            fail(failure);
        }
    }

    @Override
    protected void finishEarly(boolean timedOut) {
        if (rest.isPresent() && (timedOut || query == null)) {
            stop(timedOut ? "the call has timed out" : "the call was given up");
        }
    }

    private void stop(String why) {
        Page head = Objects.requireNonNull(first);
        Query next = rest.orElseThrow().limit(head.next().orElseThrow().limit());
        int read = keyValues.size();
        connection.notifyListener(() -> LOG.warn(
                "a read has returned only {} of {} keys, without {}: {}; use scan(), count() or a limit()",
                read,
                head.count(),
                next.keys(),
                why));
        succeed(Page.partial(keyValues, head.revision(), head.count(), next));
    }

    private void release() {
        connection.listedBytes -= bytes;
        bytes = 0;
        keyValues.clear();
        rest = Optional.empty();
    }

    @Override
    protected void cleanUp() {
        release();
    }
}
