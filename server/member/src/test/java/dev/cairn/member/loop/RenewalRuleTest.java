package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.lease.Renewal;
import dev.cairn.loops.Duty;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.RequestHeader;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a leader renews a lease without a round trip shortly after a contact with a quorum, and never otherwise.
 * Method: run the real loops of a leader by hand. The test plays the other voter.
 */
class RenewalRuleTest {
    private static final long TERM = 3;
    private static final long LEASE = 1;
    private static final int WINDOW_TICKS = 5;

    @TempDir
    private Path directory;

    private final List<Renewal.State> outcomes = new ArrayList<>();
    private final List<EtcdError> errors = new ArrayList<>();
    private final Lessor lessor = new Lessor(new MemoryTables(), new LessorOptions(2, 0), ExpirySink.NONE, 0);
    private PairedMember member;
    private LeaseRenewals renewals;

    @BeforeEach
    void elect() throws IOException, LeaseException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        member = new PairedMember(directory, TERM - 1, setup);
        member.receive(fromOther(MessageType.TIMEOUT_NOW).term(TERM - 1));
        member.receive(fromOther(MessageType.VOTE_RESP));
        member.receive(fromOther(MessageType.APP_RESP).index(2));
        lessor.grant(LEASE, 60, member.now);
        lessor.promote(member.now, 0);
        renewals = new LeaseRenewals(
                lessor,
                then -> member.loops.reads.awaitConfirmedWithin(WINDOW_TICKS * PairedMember.TICK_NANOS, then),
                member.loops.reads,
                member.loops.revocations::contains,
                member.loops.proposals,
                setup.clock,
                Duration.ofNanos(10 * PairedMember.TICK_NANOS));
        member.tick(1);
        member.receive(responseToLastHeartbeat());
    }

    @AfterEach
    void close() throws IOException {
        member.close();
    }

    @Test
    void shouldRenewAtOnceWhileHeartbeatsAreAnswered() throws IOException {
        for (int i = 1; i <= 4 * WINDOW_TICKS; i++) {
            member.tick(1);
            renew(LEASE);
            assertThat(outcomes).hasSize(i).containsOnly(Renewal.State.RENEWED);
            member.receive(responseToLastHeartbeat());
        }
    }

    @Test
    void shouldAskTheQuorumAfterASilence() throws IOException {
        member.tick(WINDOW_TICKS + 1);
        renew(LEASE);
        member.settle();
        assertThat(outcomes).isEmpty();

        member.receive(responseToLastHeartbeat());
        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldNotLetALeaseExpireWhileItsRenewalWaitsForTheQuorum() throws IOException, LeaseException {
        lessor.grant(LEASE + 1, 2, member.now);
        tickWithContact(12);
        member.tick(WINDOW_TICKS + 1);

        renew(LEASE + 1);
        member.tick(3);
        member.receive(responseToLastHeartbeat());

        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldNotTrustAResponseThatWasDelayed() throws IOException {
        member.tick(1);
        Message.Builder delayed = responseToLastHeartbeat();
        member.tick(WINDOW_TICKS + 1);
        member.receive(delayed);
        renew(LEASE);
        member.settle();

        assertThat(outcomes).isEmpty();
    }

    @Test
    void shouldSendTheCallerToTheSuccessorAfterAPause() throws IOException {
        member.now += (WINDOW_TICKS + 1) * PairedMember.TICK_NANOS;
        renew(LEASE);
        member.settle();
        member.receive(fromOther(MessageType.HEARTBEAT).term(TERM + 1));

        assertThat(outcomes).containsExactly(Renewal.State.NOT_PRIMARY);
    }

    @Test
    void shouldNotWaitForTheApplyLoop() throws IOException {
        commitWithoutApplying(revocationOf(LEASE + 1));
        renew(LEASE);

        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldNotWaitForTheApplyLoopAfterASilence() throws IOException {
        member.tick(WINDOW_TICKS + 1);
        commitWithoutApplying(revocationOf(LEASE + 1));
        renew(LEASE);
        member.loops.raft.doWork(member.now);
        assertThat(outcomes).isEmpty();

        receiveWithoutApplying(responseToLastHeartbeat());
        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldWaitForARevocationThatAFollowerMayHaveAcknowledged() throws IOException, LeaseException {
        commitWithoutApplying(revocationOf(LEASE));
        renew(LEASE);
        member.loops.raft.doWork(member.now);
        receiveWithoutApplying(responseToLastHeartbeat());
        assertThat(outcomes).isEmpty();

        lessor.revoke(LEASE);
        member.settle();
        assertThat(outcomes).containsExactly(Renewal.State.UNKNOWN);
        assertThat(member.loops.revocations.contains(LEASE)).isFalse();
    }

    @Test
    void shouldWaitForAGrantThatIsNotApplied() throws IOException, LeaseException {
        commitWithoutApplying(InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE + 1).setTTL(60))
                .build());
        renew(LEASE + 1);
        member.loops.raft.doWork(member.now);
        receiveWithoutApplying(responseToLastHeartbeat());
        assertThat(outcomes).isEmpty();

        lessor.grant(LEASE + 1, 60, member.now);
        member.settle();
        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldRenewAfterARevocationThatWasRefused() throws IOException {
        commitWithoutApplying(revocationOf(LEASE));
        renew(LEASE);
        member.settle();
        member.receive(responseToLastHeartbeat());

        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldNotLetALeaseExpireWhileItsRenewalWaitsForARefusedRevocation() throws IOException, LeaseException {
        lessor.grant(LEASE + 1, 2, member.now);
        tickWithContact(18);
        commitWithoutApplying(revocationOf(LEASE + 1));
        renew(LEASE + 1);
        member.now += 3 * PairedMember.TICK_NANOS;
        member.settle();
        member.receive(responseToLastHeartbeat());

        assertThat(outcomes).containsExactly(Renewal.State.RENEWED);
    }

    @Test
    void shouldAskTheQuorumBeforeItCallsALeaseUnknown() throws IOException {
        renew(LEASE + 1);
        member.settle();
        assertThat(outcomes).isEmpty();

        member.receive(responseToLastHeartbeat());
        assertThat(outcomes).containsExactly(Renewal.State.UNKNOWN);
    }

    @Test
    void shouldBoundTheRenewalsThatWaitForARevocation() throws IOException, LeaseException {
        lessor.grant(LEASE + 1, 2, member.now);
        tickWithContact(21);
        for (int i = 0; i <= 10_000; i++) {
            renew(LEASE + 1);
        }
        assertThat(errors).containsExactly(EtcdError.TOO_MANY_REQUESTS);

        lessor.demote();
        assertThat(outcomes).hasSize(10_000).containsOnly(Renewal.State.NOT_PRIMARY);
    }

    @Test
    void shouldTimeOutARenewalWhoseLeaseIsNotRevoked() throws Exception {
        Duty timeouts = renewals.timeoutDuty();
        lessor.grant(LEASE + 1, 2, member.now);
        tickWithContact(21);
        renew(LEASE + 1);
        tickWithContact(9);
        renew(LEASE + 1);
        timeouts.doWork(member.now);
        assertThat(errors).isEmpty();

        tickWithContact(1);
        timeouts.doWork(member.now);
        lessor.demote();

        assertThat(errors).containsExactly(EtcdError.TIMEOUT);
        assertThat(outcomes).containsExactly(Renewal.State.NOT_PRIMARY);
    }

    private void tickWithContact(int ticks) throws IOException {
        for (int i = 0; i < ticks; i++) {
            member.tick(1);
            member.receive(responseToLastHeartbeat());
        }
    }

    private static InternalRaftRequest revocationOf(long lease) {
        return InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(1))
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                .build();
    }

    /** The other voter forwards the request. The loops apply it to a lessor of their own, not to that of the test. */
    private void commitWithoutApplying(InternalRaftRequest request) throws IOException {
        member.receive(fromOther(MessageType.PROP).term(0).entries(List.of(Entry.proposal(request.toByteString()))));
        receiveWithoutApplying(fromOther(MessageType.APP_RESP).index(3));
        assertThat(member.loops.status.committedIndex()).isGreaterThan(member.loops.status.appliedIndex());
    }

    private void receiveWithoutApplying(Message.Builder message) {
        member.loops.inbox.deliver(message.build());
        member.loops.raft.doWork(member.now);
    }

    private void renew(long lease) {
        renewals.renew(lease, Completion.of(renewal -> outcomes.add(renewal.state()), errors::add));
    }

    private Message.Builder responseToLastHeartbeat() {
        Message heartbeat = member.sent.stream()
                .filter(message -> message.type() == MessageType.HEARTBEAT)
                .reduce((earlier, later) -> later)
                .orElseThrow();
        return fromOther(MessageType.HEARTBEAT_RESP).context(heartbeat.context());
    }

    private static Message.Builder fromOther(MessageType type) {
        return PairedMember.fromOther(type, TERM);
    }
}
