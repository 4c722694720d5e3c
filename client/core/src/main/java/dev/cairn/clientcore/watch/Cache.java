package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.BackgroundActivity;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.TimedOperation;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Shows a {@link Mirror} to the application. The methods of {@link KeyCache} are for any thread. */
public final class Cache extends BackgroundActivity implements KeyCache {
    /** The event of a write usually comes at once. Only after this time is the member asked for its progress. */
    private static final long PROGRESS_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ClientContext caller;
    private final KeyRange keys;
    private final ClientThread.Timer pause;
    private final Mirror mirror;
    private final Set<Feed> feeds = new LinkedHashSet<>();
    private final Set<Wait> waits = new LinkedHashSet<>();
    private final ClientThread.Timer progress;
    private final AsyncOperation<KeyCache> firstLoad = new FirstLoad();
    private volatile @Nullable View view;
    private volatile @Nullable EtcdException end;

    /** The error with which the cluster currently refuses the mirror, or null. */
    private volatile @Nullable EtcdException refusal;

    public Cache(ClientContext caller, KeyRange keys) {
        super(caller.connection());
        this.keys = keys;
        this.mirror = new Mirror(caller, Query.of(keys), this::changed, this::failed);
        this.caller = caller;
        this.pause = connection.thread.newTimer(mirror::start);
        this.progress = connection.thread.newTimer(this::requestProgress);
        mirror.onQuiet(revision ->
                endWaits(new View(revision, Objects.requireNonNull(view).keyValues())));
    }

    /** Returns the first load of the keys. Its failure goes to the caller, and its success starts the cache. */
    public AsyncOperation<KeyCache> firstLoad() {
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
        endWaits(latest);
    }

    private void endWaits(View reached) {
        for (Wait wait : List.copyOf(waits)) {
            if (wait.revision <= reached.revision()) {
                wait.succeed(reached);
            }
        }
    }

    private void requestProgress() {
        if (!waits.isEmpty()) {
            mirror.requestProgress();
            progress.set(PROGRESS_NANOS);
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
        List.copyOf(waits).forEach(wait -> wait.fail(Objects.requireNonNull(end)));
        announceEnd();
        connection.forget(this);
    }

    @Override
    public void restart(EtcdException cause) {
        mirror.stop();
        failed(cause);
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
    public View viewSince(long revision) {
        View latest = view();
        return latest.revision() >= revision ? latest : new TimedOperation<>(caller, new Wait(revision)).await();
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
        protected void begin() {
            mirror.start();
        }

        @Override
        public EtcdException unfinished(Reason reason, String why) {
            return mirror.unfinished(reason, why);
        }

        @Override
        protected void cleanUp() {
            if (view == null) {
                mirror.close();
            }
        }
    }

    private final class Wait extends AsyncOperation<View> {
        private final long revision;

        Wait(long revision) {
            this.revision = revision;
        }

        @Override
        protected void begin() {
            View latest = Objects.requireNonNull(view);
            EtcdException cause = end;
            if (cause != null) {
                fail(cause);
            } else if (latest.revision() >= revision) {
                succeed(latest);
            } else {
                waits.add(this);
                if (!progress.isSet()) {
                    progress.set(PROGRESS_NANOS);
                }
            }
        }

        @Override
        public EtcdException unfinished(Reason reason, String why) {
            return new EtcdException(reason, why + ": the cache of " + keys + " has not reached revision " + revision);
        }

        @Override
        protected void cleanUp() {
            waits.remove(this);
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
