package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.lease.Renewal;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.EtcdError;
import dev.cairn.member.api.LeaseRenewals;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a leader renews a lease without a round trip shortly after a contact with a quorum, and never otherwise.
 * Method: run the real loops of a leader by hand. The test plays the other voter.
 */
class RenewalRuleTest {
    private static final long OTHER = 9;
    private static final long TERM = 3;
    private static final long LEASE = 1;
    private static final int WINDOW_TICKS = 5;
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(MemberLoops.TICK_MILLIS);

    @TempDir
    private Path directory;

    private final List<Message> sent = new ArrayList<>();
    private final List<Renewal.State> outcomes = new ArrayList<>();
    private final List<EtcdError> errors = new ArrayList<>();
    private final Lessor lessor = new Lessor(new MemoryTables(), new LessorOptions(2, 0), ExpirySink.NONE, 0);
    private long now;
    private MemberLoops member;
    private LeaseRenewals renewals;

    @BeforeEach
    void elect() throws IOException, LeaseException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.wal = setup.wal.withoutSync();
        setup.leader = OTHER;
        setup.term = TERM - 1;
        setup.nowNanos = now;
        setup.clock = () -> now;
        setup.peers = sent::addAll;
        member = new MemberLoops(directory, setup);
        receive(fromOther(MessageType.TIMEOUT_NOW).term(TERM - 1));
        receive(fromOther(MessageType.VOTE_RESP));
        receive(fromOther(MessageType.APP_RESP).index(2));
        lessor.grant(LEASE, 60, now);
        lessor.promote(now, 0);
        renewals = new LeaseRenewals(
                lessor,
                then -> member.reads.awaitConfirmedWithin(WINDOW_TICKS * TICK_NANOS, then),
                member.reads,
                member.proposals,
                setup.clock);
        tick(1);
        receive(responseToLastHeartbeat());
    }

    @AfterEach
    void close() throws IOException {
        member.wal.close();
        member.store.close();
    }

    @Test
    void shouldRenewAtOnceWhileHeartbeatsAreAnswered() throws IOException {
        for (int i = 1; i <= 4 * WINDOW_TICKS; i++) {
            tick(1);
            renew(LEASE);
            assertThat(outcomes).hasSize(i).containsOnly(Renewal.State.RENEWED);
            receive(responseToLastHeartbeat());
        }
    }

    @Test
    void shouldAskTheQuorumAfterASilence() throws IOException {
        tick(WINDOW_TICKS + 1);
        renew(LEASE);
        settle();
        assertThat(outcomes).isEmpty();

        receive(responseToLastHeartbeat());
        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldNotTrustAResponseThatWasDelayed() throws IOException {
        tick(1);
        Message.Builder delayed = responseToLastHeartbeat();
        tick(WINDOW_TICKS + 1);
        receive(delayed);
        renew(LEASE);
        settle();

        assertThat(outcomes).isEmpty();
    }

    @Test
    void shouldSendTheCallerToTheSuccessorAfterAPause() throws IOException {
        now += (WINDOW_TICKS + 1) * TICK_NANOS;
        renew(LEASE);
        settle();
        receive(fromOther(MessageType.HEARTBEAT).term(TERM + 1));

        assertThat(outcomes).containsExactly(Renewal.State.NOT_PRIMARY);
    }

    @Test
    void shouldWaitForCommittedEntriesWithoutARound() throws IOException {
        member.proposals.propose(
                InternalRaftRequest.newBuilder().setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"))),
                Completion.of(applied -> {}, error -> {}));
        settle();
        member.inbox.deliver(fromOther(MessageType.APP_RESP).index(3).build());
        member.raft.doWork(now);
        sent.clear();
        renew(LEASE);
        member.raft.doWork(now);
        assertThat(outcomes).isEmpty();

        settle();
        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
        assertThat(sent).noneMatch(message -> message.type() == MessageType.HEARTBEAT);
    }

    @Test
    void shouldAskTheQuorumBeforeItCallsALeaseUnknown() throws IOException {
        renew(LEASE + 1);
        settle();
        assertThat(outcomes).isEmpty();

        receive(responseToLastHeartbeat());
        assertThat(outcomes).containsExactly(Renewal.State.UNKNOWN);
    }

    @Test
    void shouldBoundTheRenewalsThatWaitForARevocation() throws IOException, LeaseException {
        lessor.grant(LEASE + 1, 2, now);
        for (int i = 0; i < 21; i++) {
            tick(1);
            receive(responseToLastHeartbeat());
        }
        for (int i = 0; i <= 10_000; i++) {
            renew(LEASE + 1);
        }
        assertThat(errors).containsExactly(EtcdError.TOO_MANY_REQUESTS);

        lessor.demote();
        assertThat(outcomes).hasSize(10_000).containsOnly(Renewal.State.NOT_PRIMARY);
    }

    private void renew(long lease) {
        renewals.renew(lease, Completion.of(renewal -> outcomes.add(renewal.state()), errors::add));
    }

    private Message.Builder responseToLastHeartbeat() {
        Message heartbeat = sent.stream()
                .filter(message -> message.type() == MessageType.HEARTBEAT)
                .reduce((earlier, later) -> later)
                .orElseThrow();
        return fromOther(MessageType.HEARTBEAT_RESP).context(heartbeat.context());
    }

    private static Message.Builder fromOther(MessageType type) {
        return Message.builder(type).from(OTHER).to(MemberLoops.ID).term(TERM);
    }

    private void receive(Message.Builder message) throws IOException {
        member.inbox.deliver(message.build());
        settle();
    }

    private void tick(int ticks) throws IOException {
        for (int i = 0; i < ticks; i++) {
            now += TICK_NANOS;
            settle();
        }
    }

    private void settle() throws IOException {
        member.settle(now);
    }
}
