package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.watch.MemoryRevisionLog.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WatchStreamTest {
    private static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";

    private final MemoryRevisionLog log = new MemoryRevisionLog();
    private WatchHub hub = new WatchHub(
            log,
            WatchOptions.of(TimeUnit.MINUTES.toNanos(10), 1536 << 10),
            MemoryPlan.ofHeap(1 << 30),
            new FixedHeaders(),
            bound -> 0,
            () -> {});
    private ManualOutput output = new ManualOutput();
    private WatchStream stream = hub.open(output);
    private int wakeUps;

    @Test
    void shouldChooseIdsFromZeroAndSkipUsedOnes() {
        List<Long> ids = new ArrayList<>();
        for (long asked : new long[] {0, 1, 0, -7, 2, 0}) {
            ids.add(create(request -> request.setWatchId(asked)).getWatchId());
        }
        assertThat(ids).containsExactly(0L, 1L, 2L, -7L, -1L, 3L);
    }

    @Test
    void shouldRefuseDuplicateId() {
        create(request -> request.setWatchId(5));
        WatchResponse refused = create(request -> request.setWatchId(5));
        assertRefused(refused, "mvcc: duplicate watch ID provided on the WatchStream");
    }

    @Test
    void shouldAllowIdOfCanceledWatcherAgain() {
        create(request -> request.setWatchId(5));
        WatchResponse canceled = only(cancel(5));
        assertThat(canceled.getCanceled()).isTrue();
        assertThat(canceled.getWatchId()).isEqualTo(5);
        assertThat(canceled.getHeader().getRevision()).isEqualTo(1);
        assertThat(create(request -> request.setWatchId(5)).getCanceled()).isFalse();
    }

    @Test
    void shouldSendARevokedWatcherNothingButItsEnd() {
        long revoked = create(request -> request).getWatchId();
        create(request -> request.setKey(utf8("b")));
        Predicate<KeyRange> permitted = range -> range.start().equals(utf8("b"));
        output.permitOnly(permitted);
        put("a", "secret");
        put("b", "1");
        assertThat(keys(run())).containsExactly("b");

        stream.revoke(permitted, "denied");
        WatchResponse end = only(run());
        assertThat(end.getWatchId()).isEqualTo(revoked);
        assertThat(end.getCanceled()).isTrue();
        assertThat(end.getCancelReason()).isEqualTo("denied");
        assertThat(hub.watchers()).isEqualTo(1);
    }

    @Test
    void shouldSendHeldEventsIfThePermissionHasReturned() {
        create(request -> request);
        output.permitOnly(range -> false);
        put("a", "1");
        assertThat(run()).isEmpty();
        output.permitOnly(range -> true);
        stream.revoke(range -> true, "denied");
        assertThat(keys(run())).containsExactly("a");
    }

    @Test
    void shouldServeARequestThatFollowsManyRevocations() {
        int many = WatchLimits.DEFAULT.controlResponsesMax() + 1;
        for (int i = 0; i < many; i++) {
            create(request -> request);
        }
        output.setWindow(0);
        stream.revoke(range -> false, "denied");
        assertThat(stream.acceptsRequests()).isFalse();
        stream.onRequest(createRequest(request -> request.setKey(utf8("b"))));
        ready();
        assertThat(run()).hasSize(many + 1);
        assertThat(output.failure()).isNull();
    }

    @Test
    void shouldRefuseEmptyRange() {
        assertRefused(create(request -> request.setRangeEnd(utf8("a"))), "mvcc: watcher range is empty");
        assertThat(hub.watchers()).isZero();
    }

    @Test
    void shouldRefuseNegativeStartBeforeAnythingElse() {
        assertRefused(create(request -> request.setStartRevision(-1).setRangeEnd(utf8("a"))), COMPACTED);
        stream.refuse(WatchCreateRequest.newBuilder().setStartRevision(-1).build(), "not permitted");
        assertRefused(only(output.take()), COMPACTED);
        stream.refuse(WatchCreateRequest.getDefaultInstance(), "not permitted");
        assertRefused(only(output.take()), "not permitted");
    }

    @Test
    void shouldNotAnswerCancelOfUnknownWatcher() {
        assertThat(cancel(3)).isEmpty();
    }

    @Test
    void shouldTreatMissingKeyAsTheLowestKey() {
        create(request -> request.setKey(ByteString.EMPTY).setRangeEnd(ByteString.copyFrom(new byte[1])));
        put("any", "1");
        assertThat(keys(run())).containsExactly("any");
    }

    @Test
    void shouldStartWithTheRevisionAfterCreation() {
        put("a", "1");
        assertThat(create(request -> request).getHeader().getRevision()).isEqualTo(2);
        put("a", "2");
        WatchResponse response = only(run());
        assertThat(response.getHeader().getRevision()).isEqualTo(3);
        assertThat(response.getEvents(0).getKv().getValue()).isEqualTo(utf8("2"));
    }

    @Test
    void shouldNotSendNewWatcherRevisionsVisibleAtItsCreation() {
        // Readers already see revision 2, which the apply loop is about to publish.
        List<Event> visible = log.write(List.of(Change.put("a", "1")));
        assertThat(create(request -> request).getHeader().getRevision()).isEqualTo(2);
        hub.onEvents(2, visible);
        assertThat(run()).isEmpty();
        put("a", "2");
        assertThat(only(run()).getEvents(0).getKv().getModRevision()).isEqualTo(3);
    }

    @Test
    void shouldSendHistoryWithCurrentRevisionInHeader() {
        put("a", "1");
        put("b", "1");
        put("a", "2");
        put("c", "1");
        assertThat(create(request -> request.setStartRevision(2)).getHeader().getRevision())
                .isEqualTo(5);
        assertThat(hub.slowWatchers()).isEqualTo(1);
        WatchResponse response = only(run());
        assertThat(response.getEventsList())
                .extracting(event -> event.getKv().getModRevision())
                .containsExactly(2L, 4L);
        assertThat(response.getHeader().getRevision()).isEqualTo(5);
        assertThat(hub.slowWatchers()).isZero();
    }

    /** Writes the same keys in two revisions, each too large for a watcher that reads the log. Returns the keys. */
    private List<ByteString> writeLongRevisions() {
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            changes.add(Change.put(String.format("%c%05d", 'a' + i % 2, i), "of " + i));
        }
        hub.onPart(2, log.write(changes));
        hub.onLongRevision(2);
        hub.onPart(3, log.write(changes));
        hub.onLongRevision(3);
        put("last", "1");
        return changes.stream().map(Change::key).toList();
    }

    @Test
    void shouldReadLongRevisionsAgainWhenTheyAreSent() {
        create(request -> request.setRangeEnd(utf8("z")).setPrevKv(true));
        List<ByteString> keys = writeLongRevisions();
        List<WatchResponse> responses = run();
        assertThat(responses).extracting(WatchResponse::getEventsCount).containsExactly(keys.size(), keys.size(), 1);
        assertThat(responses.get(0).getEventsList()).noneMatch(dev.cairn.proto.mvccpb.Event::hasPrevKv);
        assertThat(responses.get(1).getEventsList())
                .allMatch(event -> event.getPrevKv().getModRevision() == 2)
                .extracting(event -> event.getKv().getKey())
                .isEqualTo(keys);
        assertThat(hub.bytesPending()).isZero();
    }

    @Test
    void shouldSplitLongRevisionsForWatchersThatTakeFragments() {
        int keys = writeLongRevisions().size();
        reopen(new WatchOptions(
                1, 100_000, 1 << 20, 1000, 1 << 20, 64 << 20, 1000, 1 << 20, 1024, 1 << 20, WatchLimits.DEFAULT));
        create(request -> request.setKey(utf8("a"))
                .setRangeEnd(utf8("b"))
                .setStartRevision(3)
                .setFragment(true));
        List<WatchResponse> responses = run();
        assertThat(responses).hasSizeGreaterThan(2);
        assertThat(responses.stream().mapToInt(WatchResponse::getEventsCount).sum())
                .isEqualTo(keys / 2);
        assertThat(responses)
                .extracting(WatchResponse::getFragment)
                .containsOnlyOnce(false)
                .endsWith(false);
    }

    @Test
    void shouldWaitForStartInTheFuture() {
        create(request -> request.setStartRevision(4));
        put("a", "1");
        put("a", "2");
        assertThat(run()).isEmpty();
        put("a", "3");
        assertThat(only(run()).getEvents(0).getKv().getModRevision()).isEqualTo(4);
    }

    @Test
    void shouldKeepAStartInTheFutureWhenTheStoreIsReplaced() {
        create(request -> request.setStartRevision(4).setProgressNotify(true));
        put("a", "1");
        hub.onRestore();
        assertThat(run()).isEmpty();
        put("a", "2");
        assertThat(run()).isEmpty();
        assertThat(askProgress()).isEmpty();
        put("a", "3");
        assertThat(only(run()).getEvents(0).getKv().getModRevision()).isEqualTo(4);
    }

    @Test
    void shouldCancelWatcherWhoseStartIsCompacted() {
        put("a", "1");
        put("a", "2");
        put("a", "3");
        log.compact(3);
        WatchResponse created = create(request -> request.setStartRevision(2));
        assertThat(created.getCanceled()).isFalse();
        WatchResponse canceled = only(run());
        assertThat(canceled.getCanceled()).isTrue();
        assertThat(canceled.getCompactRevision()).isEqualTo(3);
        assertThat(canceled.getCancelReason()).isEmpty();
        assertThat(canceled.getHeader().getRevision()).isZero();
        assertThat(canceled.getHeader().getMemberId()).isEqualTo(FixedHeaders.MEMBER_ID);
        assertThat(hub.slowWatchers()).isZero();

        // It gets no more events, but exists until its client cancels it.
        put("a", "4");
        assertThat(run()).isEmpty();
        assertThat(askProgress()).isEmpty();
        assertThat(only(cancel(0)).getCanceled()).isTrue();
        assertThat(hub.watchers()).isZero();
    }

    @Test
    void shouldServeStartAtTheCompactedRevision() {
        put("a", "1");
        put("a", "2");
        put("a", "3");
        log.compact(3);
        create(request -> request.setStartRevision(3).setPrevKv(true));
        WatchResponse response = only(run());
        assertThat(response.getEventsCount()).isEqualTo(2);
        assertThat(response.getEvents(0).hasPrevKv()).isFalse();
        assertThat(response.getEvents(1).getPrevKv().getValue()).isEqualTo(utf8("2"));
    }

    @Test
    void shouldOmitACompactedValueThatAnotherWatcherHasReceived() {
        create(request -> request.setPrevKv(true));
        put("a", "1");
        put("a", "2");
        assertThat(only(run()).getEvents(1).hasPrevKv()).isTrue();
        log.compact(3);
        create(request -> request.setStartRevision(3).setPrevKv(true));
        assertThat(only(run()).getEvents(0).hasPrevKv()).isFalse();
    }

    @Test
    void shouldCoalesceBurst() {
        create(request -> request);
        output.setWindow(0);
        for (int i = 0; i < 100; i++) {
            put("a", "value " + i);
        }
        assertThat(run()).isEmpty();
        ready();
        WatchResponse response = only(output.take());
        assertThat(response.getEventsCount()).isEqualTo(100);
        assertThat(response.getHeader().getRevision()).isEqualTo(101);
    }

    @Test
    void shouldGiveTwoWatchersOfOneKeyTheirOwnResponses() {
        create(request -> request);
        create(request -> request);
        put("a", "1");
        assertThat(run()).extracting(WatchResponse::getWatchId).containsExactly(0L, 1L);
    }

    @Test
    void shouldAnswerProgressOnceAfterPendingEvents() {
        create(request -> request);
        output.setWindow(0);
        put("a", "1");
        assertThat(askProgress()).isEmpty();
        ready();
        List<WatchResponse> responses = output.take();
        assertThat(responses).extracting(WatchResponse::getWatchId).containsExactly(0L, -1L);
        assertThat(responses.get(1).getHeader().getRevision()).isEqualTo(2);
        put("a", "2");
        assertThat(run()).hasSize(1);
    }

    @Test
    void shouldNeverAnswerProgressWhenNotInSync() {
        assertThat(askProgress()).isEmpty();
        create(request -> request.setStartRevision(3));
        assertThat(askProgress()).isEmpty();
        put("a", "1");
        put("a", "2");
        assertThat(run()).hasSize(1);
        assertThat(only(askProgress()).getHeader().getRevision()).isEqualTo(3);

        // A watcher with a start revision in the past is out of sync until the catch-up thread has served it.
        create(request -> request.setStartRevision(1).setKey(utf8("z")));
        assertThat(drain(progressRequest())).isEmpty();
        assertThat(run()).isEmpty();
        assertThat(askProgress()).hasSize(1);
    }

    @Test
    void shouldDelayProgressUntilVisibleRevisionsArePublished() {
        create(request -> request);
        List<Event> visible = log.write(List.of(Change.put("a", "1")));
        assertThat(askProgress()).isEmpty();
        hub.onEvents(2, visible);
        List<WatchResponse> responses = run();
        assertThat(responses).extracting(WatchResponse::getWatchId).containsExactly(0L, -1L);
        assertThat(responses.get(1).getHeader().getRevision()).isEqualTo(2);
    }

    @Test
    void shouldSendProgressBeforeEventsAfterItsRevision() {
        create(request -> request.setRangeEnd(utf8("c")));
        create(request -> request.setKey(utf8("b")));
        output.setWindow(0);
        put("a", "1");
        stream.onRequest(progressRequest());
        put("b", "1");
        stream.onRequest(progressRequest());
        put("a", "2");
        ready();
        List<WatchResponse> responses = run();
        assertThat(responses).extracting(WatchResponse::getWatchId).containsExactly(0L, -1L, 0L, 1L, -1L, 0L);
        assertThat(responses)
                .extracting(response -> response.getHeader().getRevision())
                .containsExactly(2L, 2L, 3L, 3L, 3L, 4L);
    }

    @Test
    void shouldNotSendProgressBelowTheStartOfALaterWatcher() {
        // A client resumes many watchers on a member that lags, and one of them has already seen later revisions than
        // this member has.
        create(request -> request);
        output.setWindow(0);
        stream.onRequest(progressRequest());
        stream.onRequest(createRequest(request -> request.setStartRevision(3)));
        ready();
        assertThat(run()).extracting(WatchResponse::getCreated).containsExactly(true);
        put("a", "1");
        put("a", "2");
        List<WatchResponse> responses = run();
        assertThat(responses).extracting(WatchResponse::getWatchId).containsExactly(0L, 1L, -1L);
        assertThat(responses.get(2).getHeader().getRevision()).isEqualTo(3);
    }

    @Test
    void shouldSendProgressWhenLaterWatcherHasNoEvents() {
        // The second watcher is created after the progress request, starts in the past and has no events. The request
        // must still be answered.
        put("b", "1");
        create(request -> request);
        output.setWindow(0);
        stream.onRequest(progressRequest());
        stream.onRequest(WatchRequest.newBuilder()
                .setCreateRequest(
                        WatchCreateRequest.newBuilder().setKey(utf8("z")).setStartRevision(1))
                .build());
        ready();
        assertThat(output.take()).extracting(WatchResponse::getCreated).containsExactly(true);
        assertThat(only(run()).getWatchId()).isEqualTo(-1);
    }

    @Test
    void shouldNotifyIdleWatchersOfProgress() {
        long interval = TimeUnit.MINUTES.toNanos(10);
        hub.doWork(0);
        create(request -> request.setProgressNotify(true));
        create(request -> request);
        assertThat(tick(interval - 1)).isEmpty();
        WatchResponse notice = only(tick(interval));
        assertThat(notice.getWatchId()).isZero();
        assertThat(notice.getEventsCount()).isZero();
        assertThat(notice.getHeader().getRevision()).isEqualTo(1);

        // An event replaces the next notification.
        put("a", "1");
        assertThat(run()).hasSize(2);
        assertThat(tick(2 * interval)).isEmpty();
        assertThat(only(tick(3 * interval)).getHeader().getRevision()).isEqualTo(2);
    }

    @Test
    void shouldNotNotifyOfLowerRevisionThanTheWatcherGotBefore() {
        long interval = TimeUnit.MINUTES.toNanos(10);
        hub.doWork(0);
        // Readers already see revision 2, which the apply loop is about to publish.
        List<Event> visible = log.write(List.of(Change.put("b", "1")));
        WatchResponse created = create(request -> request.setProgressNotify(true));
        assertThat(created.getHeader().getRevision()).isEqualTo(2);
        assertThat(tick(interval)).isEmpty();
        hub.onEvents(2, visible);
        assertThat(only(run()).getHeader().getRevision()).isEqualTo(2);
    }

    @Test
    void shouldLeaveAWatcherOutOfATickThatCameBeforeIt() {
        long interval = TimeUnit.MINUTES.toNanos(10);
        hub.doWork(0);
        List<Event> second = log.write(List.of(Change.put("b", "1")));
        assertThat(tick(interval)).isEmpty();
        List<Event> third = log.write(List.of(Change.put("b", "2")));
        WatchResponse created = create(request -> request.setProgressNotify(true));
        assertThat(created.getHeader().getRevision()).isEqualTo(3);

        hub.onEvents(2, second);
        assertThat(run()).isEmpty();

        hub.onEvents(3, third);
        assertThat(only(tick(2 * interval)).getHeader().getRevision()).isEqualTo(3);
    }

    @Test
    void shouldSplitLargeResponsesForWatchersThatAllowIt() {
        reopen(new WatchOptions(
                1, 1000, 1 << 20, 1000, 1 << 20, 1 << 20, 1000, 1 << 20, 16, 1 << 20, WatchLimits.DEFAULT));
        create(request -> request.setFragment(true).setRangeEnd(utf8("b")));
        create(request -> request.setRangeEnd(utf8("b")));
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            changes.add(Change.put("a" + i, "x".repeat(i == 4 ? 2000 : 300)));
        }
        write(changes);
        List<WatchResponse> responses = run();
        List<WatchResponse> split = responses.stream()
                .filter(response -> response.getWatchId() == 0)
                .toList();
        assertThat(split).extracting(WatchResponse::getEventsCount).containsExactly(3, 1, 1, 3, 2);
        assertThat(split).extracting(WatchResponse::getFragment).containsExactly(true, true, true, true, false);
        assertThat(split).allMatch(response -> response.getHeader().getRevision() == 2);
        for (int i = 0; i + 1 < split.size(); i++) {
            int size = split.get(i).getSerializedSize();
            assertThat(size < 1000 || split.get(i).getEventsCount() == 1).isTrue();
            // The next event would have exceeded the limit.
            WatchResponse more = split.get(i).toBuilder()
                    .addEvents(split.get(i + 1).getEvents(0))
                    .build();
            assertThat(more.getSerializedSize()).isGreaterThanOrEqualTo(1000);
        }
        assertThat(responses.stream().filter(response -> response.getWatchId() == 1))
                .singleElement()
                .satisfies(whole -> assertThat(whole.getEventsCount()).isEqualTo(10));
    }

    @Test
    void shouldNotAcceptRequestsWithoutRoomForResponses() {
        output.setWindow(0);
        for (int i = 0; i < 16; i++) {
            assertThat(stream.acceptsRequests()).isTrue();
            drain(createRequest(request -> request));
        }
        assertThat(stream.acceptsRequests()).isFalse();
        ready();
        assertThat(output.take()).hasSize(16);
        assertThat(stream.acceptsRequests()).isTrue();
        output.setWindow(0);
        for (int i = 0; i < 17; i++) {
            stream.onRequest(createRequest(request -> request));
        }
        assertThat(output.failure()).isEqualTo(WatchOutput.Failure.TOO_MANY_REQUESTS);
        assertThat(hub.watchers()).isZero();
        assertThat(hub.streams()).isZero();
    }

    @Test
    void shouldEndStreamsWhenTheHubIsClosed() {
        create(request -> request);
        hub.close();
        run();
        assertThat(output.failure()).isEqualTo(WatchOutput.Failure.STOPPED);
        assertThat(hub.watchers()).isZero();
        ManualOutput late = new ManualOutput();
        hub.open(late);
        assertThat(late.runTask()).isTrue();
        assertThat(late.failure()).isEqualTo(WatchOutput.Failure.STOPPED);
        assertThat(hub.streams()).isZero();
    }

    /** Otherwise the next watcher would get the events of the failed response in place of its own. */
    @Test
    void shouldEndTheStreamWhenAResponseCannotBeBuilt() {
        put("a", "1");
        create(request -> request.setPrevKv(true));
        create(request -> request.setKey(utf8("b")));
        log.damage(new Revision(2, 0));
        put("a", "2");
        put("b", "1");

        assertThatThrownBy(this::run).hasMessage("damaged");

        assertThat(drain(WatchRequest.getDefaultInstance())).isEmpty();
        assertThat(output.failure()).isEqualTo(WatchOutput.Failure.INTERNAL);
        assertThat(hub.watchers()).isZero();
        assertThat(hub.bytesPending()).isZero();
    }

    @Test
    void shouldReleaseEverythingOnClose() {
        put("a", "1");
        for (int i = 0; i < 1000; i++) {
            create(request -> request.setStartRevision(1));
            create(request -> request.setRangeEnd(utf8("b")));
        }
        output.setWindow(0);
        put("a", "2");
        assertThat(hub.eventsPending()).isPositive();
        stream.close();
        stream.close();
        assertThat(hub.watchers()).isZero();
        assertThat(hub.slowWatchers()).isZero();
        assertThat(hub.eventsPending()).isZero();
        assertThat(hub.bytesPending()).isZero();
        hub.doWork(0);
        assertThat(hub.catchUp().oldest()).isNull();
        assertThat(output.failure()).isNull();
    }

    @Test
    void shouldRefuseGapsBetweenRevisions() {
        List<Event> first = log.write(List.of(Change.put("a", "1")));
        List<Event> second = log.write(List.of(Change.put("a", "2")));
        assertThatThrownBy(() -> hub.onEvents(3, second)).isInstanceOf(IllegalStateException.class);
        hub.onEvents(2, first);
        assertThatThrownBy(() -> hub.onEvents(2, first)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void shouldRefuseReentrantCalls() {
        ManualOutput reentrant = new ManualOutput();
        WatchStream[] confined = new WatchStream[1];
        confined[0] = hub.open(new WatchOutput() {
            @Override
            public boolean isReady() {
                return true;
            }

            @Override
            public void send(EncodedResponse response) {
                confined[0].onReady();
            }

            @Override
            public void execute(Runnable task) {
                reentrant.execute(task);
            }

            @Override
            public void fail(Failure failure) {
                reentrant.fail(failure);
            }
        });
        assertThatThrownBy(() -> confined[0].onRequest(createRequest(request -> request)))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void shouldSendProgressWhenAVisibleRevisionOfOtherKeysIsPublished() {
        create(request -> request);
        List<Event> visible = log.write(List.of(Change.put("z", "1")));
        assertThat(askProgress()).isEmpty();
        hub.onEvents(2, visible);
        assertThat(only(run()).getHeader().getRevision()).isEqualTo(2);

        log.write(List.of(Change.put("z", "2")));
        assertThat(askProgress()).isEmpty();
        hub.onRestore();
        assertThat(only(run()).getHeader().getRevision()).isEqualTo(3);
    }

    @Test
    void shouldHoldProgressBackUntilAWatcherThatFellBehindHasItsEvents() {
        create(request -> request);
        log.write(List.of(Change.put("a", "1")));
        assertThat(askProgress()).isEmpty();
        hub.onRestore();
        assertThat(runExecutor()).isEmpty();
        assertThat(run()).extracting(WatchResponse::getWatchId).containsExactly(0L, -1L);
    }

    @Test
    void shouldYieldTheExecutorAndContinueWhenManyResponsesArePending() {
        for (int i = 0; i < 300; i++) {
            create(request -> request);
        }
        put("a", "1");
        output.runTask();
        assertThat(output.take()).hasSize(256);
        assertThat(run()).hasSize(44);
        assertThat(hub.eventsSent()).isEqualTo(300);
    }

    @Test
    void shouldResumeAParkedWatcherWhenTheOneThatUsedTheBudgetIsCanceled() {
        reopen(withSmallLimits());
        create(request -> request);
        create(request -> request.setKey(utf8("b")));
        output.setWindow(0);
        put("a", "x".repeat(5000));
        put("b", "1");
        assertThat(hub.slowWatchers()).isOne();
        assertThat(hub.bytesPending()).isBetween(5000L, 6000L);
        wakeUps = 0;
        cancel(0);
        assertThat(wakeUps).isOne();
        ready();
        assertThat(keys(run())).containsExactly("b");
    }

    @Test
    void shouldServeAWatcherThatIsALittleBehindBeforeOneThatIsFarBehind() {
        reopen(withSmallLimits());
        for (int i = 0; i < 200; i++) {
            put(i == 195 ? "b" : "z", "1");
        }
        wakeUps = 0;
        create(request -> request.setStartRevision(2));
        create(request -> request.setKey(utf8("b")).setStartRevision(197));
        assertThat(wakeUps).isEqualTo(2);
        hub.doWork(0);
        hub.doWork(0);
        assertThat(keys(runExecutor())).containsExactly("b");
    }

    @Test
    void shouldStopReadingTheLogForACanceledWatcher() {
        reopen(withSmallLimits());
        for (int i = 0; i < 200; i++) {
            put("z", "1");
        }
        create(request -> request.setStartRevision(2));
        hub.doWork(0);
        cancel(0);
        long reads = log.reads();
        run();
        assertThat(log.reads()).isEqualTo(reads);
    }

    @Test
    void shouldSendTheWatchedKeysOfALongLastRevisionAndBeInSync() {
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            changes.add(Change.put("a" + i, "x".repeat(1 << 20)));
            changes.add(Change.put("z" + i, "1"));
        }
        write(changes);
        create(request -> request.setRangeEnd(utf8("b")).setStartRevision(2));
        assertThat(keys(run())).containsExactly("a0", "a1", "a2", "a3", "a4", "a5", "a6");
        assertThat(hub.slowWatchers()).isZero();
        assertThat(only(askProgress()).getHeader().getRevision()).isEqualTo(2);
    }

    @Test
    void shouldCountPreviousValuesTowardsTheSizeOfAResponse() {
        put("a", "x".repeat(200 << 10));
        create(request -> request.setPrevKv(true));
        output.setWindow(0);
        for (int i = 0; i < 4; i++) {
            put("a", "x".repeat(200 << 10));
        }
        ready();
        assertThat(run()).extracting(WatchResponse::getEventsCount).containsExactly(2, 2);
    }

    @Test
    void shouldBoundPendingProgressResponses() {
        create(request -> request);
        output.setWindow(0);
        for (int i = 0; i < 16; i++) {
            assertThat(stream.acceptsRequests()).isTrue();
            stream.onRequest(progressRequest());
        }
        assertThat(stream.acceptsRequests()).isFalse();
    }

    // Helpers that act as clients, store and threads.

    /** A stream may hold 4 KiB, a pass over the log reads one event, and one event stays in memory. */
    private static WatchOptions withSmallLimits() {
        return new WatchOptions(
                Long.MAX_VALUE / 4, 1 << 20, 1 << 20, 1000, 4096, 1 << 20, 1, 1 << 20, 1, 1 << 20, WatchLimits.DEFAULT);
    }

    private void reopen(WatchOptions options) {
        hub = new WatchHub(log, options, MemoryPlan.ofHeap(1 << 30), new FixedHeaders(), bound -> 0, () -> wakeUps++);
        output = new ManualOutput();
        stream = hub.open(output);
    }

    private void put(String key, String value) {
        write(List.of(Change.put(key, value)));
    }

    private void write(List<Change> changes) {
        List<Event> events = log.write(changes);
        hub.onEvents(log.currentRevision(), events);
    }

    /** Runs all threads' work until nothing is left to do. */
    private List<WatchResponse> run() {
        boolean busy = true;
        for (int round = 0; busy; round++) {
            assertThat(round).as("the work ends").isLessThan(100_000);
            busy = hub.doWork(0) > 0;
            busy |= output.runTask();
        }
        return output.take();
    }

    private List<WatchResponse> tick(long nowNanos) {
        hub.doWork(nowNanos);
        return runExecutor();
    }

    /** Runs the stream's tasks, but not the catch-up thread. */
    private List<WatchResponse> runExecutor() {
        while (output.runTask()) {
            // Run all tasks.
        }
        return output.take();
    }

    private void ready() {
        if (output.setWindow(Integer.MAX_VALUE)) {
            stream.onReady();
        }
    }

    private List<WatchResponse> drain(WatchRequest request) {
        stream.onRequest(request);
        return output.take();
    }

    private WatchResponse create(UnaryOperator<WatchCreateRequest.Builder> change) {
        return only(drain(createRequest(change)));
    }

    private static WatchRequest createRequest(UnaryOperator<WatchCreateRequest.Builder> change) {
        return WatchRequest.newBuilder()
                .setCreateRequest(change.apply(WatchCreateRequest.newBuilder().setKey(utf8("a"))))
                .build();
    }

    private List<WatchResponse> cancel(long id) {
        return drain(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
    }

    private List<WatchResponse> askProgress() {
        stream.onRequest(progressRequest());
        return run();
    }

    private static WatchRequest progressRequest() {
        return WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build();
    }

    private static void assertRefused(WatchResponse response, String reason) {
        assertThat(response.getWatchId()).isEqualTo(-1);
        assertThat(response.getCreated()).isTrue();
        assertThat(response.getCanceled()).isTrue();
        assertThat(response.getCancelReason()).isEqualTo(reason);
        assertThat(response.getHeader().getRevision()).isEqualTo(1);
    }

    private static List<String> keys(List<WatchResponse> responses) {
        return responses.stream()
                .flatMap(response -> response.getEventsList().stream())
                .map(event -> event.getKv().getKey().toStringUtf8())
                .toList();
    }

    private static WatchResponse only(List<WatchResponse> responses) {
        assertThat(responses).hasSize(1);
        return responses.get(0);
    }

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
