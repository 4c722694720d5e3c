package dev.cairn.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmResponse;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.telemetry.logging.HumanBytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NoSpaceAlarmReleaseTest {
    private static final long SELF = 7;
    private static final long OTHER = 8;
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long LIMIT = 1000;
    private static final InternalRaftRequest PUT = InternalRaftRequest.newBuilder()
            .setPut(PutRequest.getDefaultInstance())
            .build();

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Alarms alarms = new Alarms(store);
    private final List<AlarmRequest> proposed = new ArrayList<>();
    private final List<Completion<StoreResponse>> waiting = new ArrayList<>();
    private long inUse;
    private long second;
    private BackendQuota quota = new BackendQuota(LIMIT, () -> inUse);
    private NoSpaceAlarmRelease release = release(LIMIT);

    private NoSpaceAlarmRelease release(long limit) {
        quota = new BackendQuota(limit, () -> inUse);
        return new NoSpaceAlarmRelease(quota, alarms, this::propose, SELF, 0);
    }

    private void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        proposed.add(request.getAlarm());
        waiting.add(completion);
    }

    @BeforeEach
    void raise() {
        alarms.activate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldDisarmItsAlarmAfterFiveSecondsWithRoom() {
        after(1, 1000);
        after(4, 899);
        assertThat(proposed).isEmpty();
        after(1, 899);
        assertThat(proposed)
                .containsExactly(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                        .setMemberID(SELF)
                        .setAlarm(AlarmType.NOSPACE)
                        .build());
    }

    @Test
    void shouldKeepTheAlarmBetweenTheMarkAndTheQuota() {
        after(1, 1000);
        after(60, 900);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldRestartTheDelayWhenTheStoreFillsUpAgain() {
        after(1, 1000);
        after(4, 100);
        after(1, 950);
        after(4, 100);
        assertThat(proposed).isEmpty();
        after(1, 100);
        assertThat(proposed).hasSize(1);
    }

    @Test
    void shouldProposeOnceAtATimeAndAgainAfterAFailure() {
        after(1, 1000);
        after(10, 100);
        assertThat(proposed).hasSize(1);
        waiting.get(0).fail(EtcdError.TIMEOUT);
        after(1, 100);
        assertThat(proposed).hasSize(2);
        alarms.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        waiting.get(1).complete(StoreResponse.of(AlarmResponse.getDefaultInstance()));
        after(10, 100);
        assertThat(proposed).hasSize(2);
    }

    @Test
    void shouldKeepAManuallyRaisedAlarm() {
        after(60, 100);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldDisarmTheAlarmAfterARefusedRequest() {
        alarms.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        after(1, 100);
        inUse = 999;
        assertThat(quota.hasRoomFor(PUT)).isFalse();
        // The store is emptied before the next check, and the alarm is proposed but not yet applied.
        after(1, 100);
        alarms.activate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        after(4, 100);
        assertThat(proposed).isEmpty();
        after(1, 100);
        assertThat(proposed).hasSize(1);
    }

    @Test
    void shouldForgetThatItWasFullOnceThereIsRoomWithoutAnAlarm() {
        after(1, 1000);
        alarms.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        after(5, 100);
        alarms.activate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        after(60, 100);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldDisarmAnAlarmThatIsAppliedSecondsAfterTheStoreWasFull() {
        alarms.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        after(10, 1000);
        after(3, 100);
        alarms.activate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        after(2, 100);
        assertThat(proposed).hasSize(1);
    }

    @Test
    void shouldKeepAlarmsOfOtherMembersAndTypes() {
        alarms.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        alarms.activate(Alarms.of(OTHER, AlarmType.NOSPACE_VALUE));
        alarms.activate(Alarms.of(SELF, AlarmType.CORRUPT_VALUE));
        after(1, 1000);
        after(60, 100);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldKeepTheAlarmWithoutAQuota() {
        release = release(-1);
        after(1, 1000);
        after(60, 0);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldReportActiveAlarmsAndEveryChange() {
        List<String> heard = new ArrayList<>();
        Alarms reporting = new Alarms(store, (member, type, raised) -> heard.add(member + " " + type + " " + raised));
        reporting.activate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        reporting.activate(Alarms.of(OTHER, AlarmType.CORRUPT_VALUE));
        reporting.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        reporting.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        assertThat(heard).containsExactly("7 NOSPACE true", "8 CORRUPT true", "7 NOSPACE false");
    }

    @Test
    void shouldWriteSizesAsEtcdDoes() {
        assertThat(HumanBytes.text(7)).isEqualTo("7 B");
        assertThat(HumanBytes.text(999)).isEqualTo("999 B");
        assertThat(HumanBytes.text(20480)).isEqualTo("20 kB");
        assertThat(HumanBytes.text(2L << 30)).isEqualTo("2.1 GB");
        assertThat(HumanBytes.text(8L << 30)).isEqualTo("8.6 GB");
    }

    /** Lets the given number of seconds pass, with the store at this size. */
    private void after(int seconds, long bytes) {
        inUse = bytes;
        for (int i = 0; i < seconds; i++) {
            release.doWork(++second * SECOND);
        }
    }
}
