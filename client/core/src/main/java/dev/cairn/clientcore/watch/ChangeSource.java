package dev.cairn.clientcore.watch;

import dev.cairn.client.Changes;
import dev.cairn.client.EtcdException;
import dev.cairn.client.WatchQuery;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/** The events and the progress that a {@link WatchQuery} asks for. */
public final class ChangeSource implements ItemSource<Changes> {
    private final ResumingWatch stream;

    /** The revision of each item without events that the stream holds. */
    private final Queue<Long> progress = new ArrayDeque<>(1);

    /** @param query must name the revision after which the watch begins */
    public ChangeSource(ClientContext caller, WatchQuery query) {
        stream = new ResumingWatch(caller, query.keys(), query.afterRevision().orElseThrow(), query.previousValues());
        if (query.filter() == WatchQuery.Filter.PUTS) {
            stream.exclude(WatchCreateRequest.FilterType.NODELETE);
        } else if (query.filter() == WatchQuery.Filter.DELETES) {
            stream.exclude(WatchCreateRequest.FilterType.NOPUT);
        }
        query.progressInterval().ifPresent(interval -> stream.reportProgress(interval, progress::add));
    }

    @Override
    public void next(Consumer<Changes> onItem, Consumer<EtcdException> onFailure) {
        stream.next(
                events -> {
                    long revision = events.isEmpty()
                            ? progress.remove()
                            : events.getFirst().revision();
                    onItem.accept(new Changes(revision, events));
                },
                onFailure);
    }

    @Override
    public void close() {
        stream.close();
    }
}
