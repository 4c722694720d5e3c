package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.Candidacy;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Leadership;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Elections that go on by themselves, and the contact with the quorum. */
@Tag("slow")
@Timeout(60)
class CandidacyTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client = etcd.client();
    private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

    @AfterEach
    void close() {
        etcd.close();
    }

    private Candidacy elect(Consumer<Leadership> work) {
        return client.elect(
                "/election",
                "a",
                leadership -> {
                    calls.add("elected");
                    work.accept(leadership);
                },
                () -> calls.add("deposed"));
    }

    private void expect(String... expected) throws InterruptedException {
        for (String call : expected) {
            assertThat(calls.take()).isEqualTo(call);
        }
    }

    @Test
    void shouldInterruptTheWorkAndCampaignAgainAfterALoss() throws Exception {
        Candidacy candidacy = elect(leadership -> {
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                calls.add("interrupted");
            }
        });
        expect("elected");
        Leadership first = candidacy.leadership().orElseThrow();
        client.delete(first.key());
        expect("interrupted", "deposed", "elected");
        assertThat(candidacy.leadership().orElseThrow().fencingToken()).isGreaterThan(first.fencingToken());

        candidacy.close();
        assertThat(client.leader("/election")).isEmpty();
        candidacy.ended().get();
        assertThat(calls).containsExactly("interrupted", "deposed");
    }

    @Test
    void shouldResignIfTheCallbackThrowsAndEndWithTheMember() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);
        Candidacy candidacy = elect(leadership -> {
            if (first.getAndSet(false)) {
                throw new StackOverflowError();
            }
        });
        expect("elected", "deposed", "elected");
        etcd.close();
        candidacy.ended().get();
        assertThat(calls).containsExactly("deposed");
    }

    @Test
    void shouldReportARefusal() {
        try (TestClient admin = new TestClient(etcd.member(0))) {
            admin.enableAuthAndLogIn();
        }
        assertThatThrownBy(elect(leadership -> {}).ended()::get).hasCauseInstanceOf(EtcdException.class);
        assertThat(calls).isEmpty();
    }

    @Test
    void shouldTellAMemberThatItIsCutOff() {
        AtomicBoolean contact = new AtomicBoolean();
        try (var three = EmbeddedEtcd.builder().members(3).start()) {
            EtcdMember leader = three.leader();
            leader.client().addQuorumListener(contact::set);
            await().forever().untilTrue(contact);
            three.isolate(leader);
            await().forever().untilFalse(contact);
            three.heal();
            await().forever().untilTrue(contact);
        }
        await().forever().untilFalse(contact);
    }

    @Test
    void shouldKeepTheLeadUntilTheWorkHasStopped() throws Exception {
        Candidacy candidacy = client.elect("/election", "a", leadership -> calls.add("elected"), () -> {
            client.put("/last", "");
            calls.add(client.leader("/election").orElse("nobody"));
        });
        expect("elected");
        candidacy.close();
        assertThat(calls).containsExactly("a");
        assertThat(client.leader("/election")).isEmpty();
    }
}
