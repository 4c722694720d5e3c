package dev.cairn.clientcore;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.diff.ViewDiff;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Shows a {@link Mirror} to the application. The methods of {@link KeyCache} are for any thread. */
final class Cache extends BackgroundActivity implements KeyCache {
    private final ClientContext caller;
    private final KeyRange keys;
    private final ClientThread.Timer pause;
    private final Mirror mirror;
    private final Set<Feed> feeds = new LinkedHashSet<>();
    private final AsyncOperation<KeyCache> firstLoad = new FirstLoad();
    private volatile @Nullable View view;
    private volatile @Nullable EtcdException end;

    /** The error with which the cluster currently refuses the mirror, or null. */
    private volatile @Nullable EtcdException refusal;

    Cache(ClientContext caller, KeyRange keys) {
        super(caller.connection());
        this.keys = keys;
        this.mirror = new Mirror(caller, Query.of(keys), this::changed, this::failed);
        this.caller = caller;
        this.pause = connection.thread.newTimer(mirror::start);
    }

    /** Returns the first load of the keys. Its failure goes to the caller, and its success starts the cache. */
    AsyncOperation<KeyCache> firstLoad() {
        return firstLoad;
    }

    private void changed(View latest, List<Event> events) {
        boolean first = view == null;
        view = latest;
        refusal = null;
        if (first) {
            connection.start(this, caller.scope());
            firstLoad.succeed(this);
        }
        for (Feed feed : List.copyOf(feeds)) {
            feed.unseen.note(latest, events);
            feed.serve();
        }
    }

    private void failed(EtcdException failure) {
        if (view == null) {
            firstLoad.fail(failure);
        } else if (isFinal(caller, failure)) {
            end = failure;
            abortWith("the cache of " + keys + " has ended", failure);
        } else {
            refusal = failure;
            retryLater(pause, "the cache of " + keys + " cannot follow its keys now", failure);
        }
    }

    @Override
    public void start() {
        // The mirror runs since the first load.
    }

    @Override
    public void abort() {
        markClosed();
        pause.cancel();
        mirror.close();
        List.copyOf(feeds).forEach(Feed::serve);
        announceEnd();
        connection.forget(this);
    }

    private void markClosed() {
        if (end == null) {
            end = new EtcdException(Reason.CLOSED, "the cache is closed");
        }
    }

    @Override
    public View view() {
        EtcdException cause = end != null ? end : refusal;
        if (cause != null) {
            throw new EtcdException(cause.reason(), String.valueOf(cause.getMessage()));
        }
        return Objects.requireNonNull(view);
    }

    @Override
    public Watch<Update> updates() {
        return SourceWatch.open(caller, new Feed());
    }

    @Override
    public void close() {
        markClosed();
        connection.thread.execute(this::abort);
    }

    private final class FirstLoad extends AsyncOperation<KeyCache> {
        @Override
        void begin() {
            mirror.start();
        }

        @Override
        EtcdException unfinished(Reason reason, String why) {
            return mirror.unfinished(reason, why);
        }

        @Override
        void cleanUp() {
            if (view == null) {
                mirror.close();
            }
        }
    }

    /** The updates for one reader. */
    private final class Feed implements ItemSource<Update> {
        private final ViewDiff unseen = new ViewDiff();
        private @Nullable Consumer<Update> reader;
        private Consumer<EtcdException> failureHandler = cause -> {};

        @Override
        public void next(Consumer<Update> onItem, Consumer<EtcdException> onFailure) {
            reader = onItem;
            failureHandler = onFailure;
            feeds.add(this);
            serve();
        }

        void serve() {
            Consumer<Update> waiting = reader;
            EtcdException cause = end;
            if (cause != null) {
                close();
                failureHandler.accept(cause);
            } else if (waiting != null) {
                unseen.take(Objects.requireNonNull(view)).ifPresent(update -> {
                    reader = null;
                    waiting.accept(update);
                });
            }
        }

        @Override
        public void close() {
            reader = null;
            feeds.remove(this);
        }
    }
}
