package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache.View;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Keys;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.port.Endpoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * Follows the keys of a range in memory: it lists them, applies the events after that revision, and lists again when
 * these events are compacted, or the watch at a remote member was interrupted. Its views share their structure, so a
 * change costs time logarithmic in the number of keys. Confined to the client thread.
 */
final class Mirror {
    private final ClientContext caller;
    private final Query query;
    private final BiConsumer<View, List<Event>> onChange;
    private final Consumer<EtcdException> onFailure;

    private TreePMap<String, KeyValue> keyValues = TreePMap.empty(Keys::compare);
    private long bytes;
    private int generation;

    /** The member that has answered the pages so far; empty before the first. */
    private Optional<Endpoint> source = Optional.empty();

    private LongConsumer onQuiet = revision -> {};
    private @Nullable AsyncOperation<?> listing;
    private @Nullable ResumingWatch events;
    private boolean closed;

    /**
     * @param query the range, and the options for reading it
     * @param onChange gets each new view, and the events that have led to it. A view that was listed has no events
     */
    Mirror(
            ClientContext caller,
            Query query,
            BiConsumer<View, List<Event>> onChange,
            Consumer<EtcdException> onFailure) {
        this.caller = caller;
        this.query = query;
        this.onChange = onChange;
        this.onFailure = onFailure;
    }

    /** Lists the keys and then follows them. This may be called again after a failure. */
    void start() {
        stop();
        source = Optional.empty();
        generation = caller.connection().generation();
        keyValues = TreePMap.empty(Keys::compare);
        bytes = 0;
        list(query);
    }

    private void list(Query rest) {
        AsyncOperation<Page> reading = EtcdCalls.range(caller, rest);
        listing = reading;
        reading.start(this::listed, failure -> {
            if (failure.reason() == Reason.TOO_LARGE && rest.limit() > 1) {
                list(ApiMessages.shorterPage(rest));
            } else if (failure.reason() == Reason.COMPACTED || isObsolete()) {
                start();
            } else {
                onFailure.accept(failure);
            }
        });
    }

    /** Returns whether the pages so far may be from a cluster that has been replaced. */
    private boolean isObsolete() {
        return generation != caller.connection().generation()
                || (source.isPresent() && caller.connection().hasLeft(source));
    }

    private void listed(Page page) {
        if (isObsolete()) {
            start();
            return;
        }
        source = caller.connection().endpoints.current();
        page.keyValuesSoFar().forEach(this::put);
        if (page.next().isPresent() && fits()) {
            list(ApiMessages.nextPage(page, caller.connection().bytesMax).orElseThrow());
        } else {
            ResumingWatch stream = ResumingWatch.following(caller, query.keys(), page.revision(), source);
            stream.onQuiet(onQuiet);
            events = stream;
            publish(page.revision(), List.of(), stream);
        }
    }

    private boolean fits() {
        return bytes <= caller.connection().bytesMax;
    }

    private void publish(long revision, List<Event> applied, ResumingWatch stream) {
        if (!fits()) {
            close();
            onFailure.accept(new EtcdException(
                    Reason.TOO_LARGE, "the keys " + query.keys() + " take more than a quarter of the memory budget"));
            return;
        }
        onChange.accept(new View(revision, keyValues), applied);
        if (!closed) {
            stream.next(first -> apply(first, stream), this::interrupted);
        }
    }

    /** Applies the whole response, which may have thousands of revisions. */
    private void apply(List<Event> first, ResumingWatch stream) {
        List<Event> applied = new ArrayList<>();
        for (List<Event> ofRevision = first; ofRevision != null; ofRevision = stream.received.poll()) {
            for (Event event : ofRevision) {
                applied.add(event);
                event.current().ifPresentOrElse(this::put, () -> remove(event.key()));
            }
        }
        publish(applied.getLast().revision(), applied, stream);
    }

    private void interrupted(EtcdException failure) {
        if (failure.reason() == Reason.COMPACTED || failure.reason() == Reason.TOO_LARGE) {
            start();
        } else {
            onFailure.accept(failure);
        }
    }

    private void put(KeyValue version) {
        KeyValue kept = query.options().contains(Query.Option.KEYS_ONLY) ? withoutValue(version) : version;
        bytes += bytesOf(kept) - bytesOf(keyValues.get(kept.key()));
        keyValues = keyValues.plus(kept.key(), kept);
    }

    private void remove(String key) {
        bytes -= bytesOf(keyValues.get(key));
        keyValues = keyValues.minus(key);
    }

    private static KeyValue withoutValue(KeyValue whole) {
        return new KeyValue(
                whole.key(),
                ByteBuffer.allocate(0),
                whole.createRevision(),
                whole.modRevision(),
                whole.version(),
                whole.lease());
    }

    private static long bytesOf(@Nullable KeyValue version) {
        return version == null ? 0 : ApiMessages.heapBytesOf(version);
    }

    /** Sets the listener for later revisions at which the keys are still those of the latest view. */
    void onQuiet(LongConsumer listener) {
        onQuiet = listener;
    }

    /** Asks the member for such a revision. */
    void requestProgress() {
        if (events != null) {
            events.requestProgress();
        }
    }

    /** Returns the failure to report if the first list is given up now. */
    EtcdException unfinished(Reason reason, String why) {
        return listing == null ? new EtcdException(reason, why) : listing.unfinished(reason, why);
    }

    /** Closes the mirror. Nothing is reported afterwards. Idempotent. */
    void close() {
        closed = true;
        stop();
    }

    /** Ends the listing and the watch, until the next {@link #start}. */
    void stop() {
        if (listing != null) {
            listing.cancel();
        }
        if (events != null) {
            events.close();
            events = null;
        }
    }
}
