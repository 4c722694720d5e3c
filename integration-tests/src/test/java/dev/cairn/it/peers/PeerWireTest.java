package dev.cairn.it.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.raft.message.MessageType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: our Raft core and a real etcd form one cluster over etcd's peer protocol, with either of them as the leader.
 * Method: a {@link RawMember} is added to a real member. With two voters, every commit requires both.
 */
@Timeout(180)
class PeerWireTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int BOLT_MAGIC = 0xED0CDAED;

    @TempDir
    Path directory;

    @Test
    void shouldFollowAndLeadARealMember() throws Exception {
        try (ServerProcess etcd = ServerProcess.start(Programs.real("etcd"), directory);
                RawMember raw = new RawMember()) {
            List<String> keys = new ArrayList<>();
            put(etcd, keys, "before");

            MemberIds ids = add(etcd, raw, "");
            put(etcd, keys, "together");
            awaiting(etcd, raw, () -> assertThat(raw.committedKeys()).isEqualTo(keys));
            awaiting(etcd, raw, () -> assertThat(raw.leader()).isEqualTo(ids.etcd()));
            awaiting(
                    etcd,
                    raw,
                    () -> assertThat(raw.hasReceived(MessageType.APP, MessageType.HEARTBEAT))
                            .isTrue());
            awaiting(etcd, raw, () -> assertThat(raw.isActive(ids.etcd())).isTrue());
            awaiting(etcd, raw, () -> assertThat(raw.hasProbed(ids.etcd())).isTrue());
            for (int i = 0; i < 20; i++) {
                put(etcd, keys, "following-" + i);
            }
            awaiting(etcd, raw, () -> assertThat(raw.committedKeys()).isEqualTo(keys));

            run(etcd, "move-leader", Long.toHexString(ids.raw()));
            awaiting(etcd, raw, () -> assertThat(raw.leader()).isEqualTo(ids.raw()));
            for (int i = 0; i < 20; i++) {
                put(etcd, keys, "leading-" + i);
            }
            // A linearizable read requires a request to the leader.
            assertThat(run(etcd, "get", "leading-19", "--print-value-only").strip())
                    .isEqualTo("value of leading-19");
            awaiting(etcd, raw, () -> assertThat(raw.committedKeys()).isEqualTo(keys));
            assertThat(raw.hasReceived(MessageType.PROP, MessageType.APP_RESP, MessageType.READ_INDEX))
                    .isTrue();

            raw.transferLeader(ids.raw(), ids.etcd());
            awaiting(etcd, raw, () -> assertThat(raw.leader()).isEqualTo(ids.etcd()));
            put(etcd, keys, "back");
            awaiting(etcd, raw, () -> assertThat(raw.committedKeys()).isEqualTo(keys));

            // The cluster rejects this as unhealthy until its members have been connected for a few seconds.
            awaiting(etcd, raw, () -> run(etcd, "member", "remove", Long.toHexString(ids.raw())));
            awaiting(etcd, raw, () -> assertThat(raw.isRemoved()).isTrue());
            put(etcd, keys, "alone");
            assertThat(raw.troubles()).isEmpty();
        }
    }

    @Test
    void shouldTakeASnapshotOfARealMember() throws Exception {
        String[] flags = {"--snapshot-count=10", "--snapshot-catchup-entries=5"};
        try (ServerProcess etcd = ServerProcess.start(Programs.real("etcd"), directory, flags);
                RawMember raw = new RawMember()) {
            List<String> keys = new ArrayList<>();
            for (int i = 0; i < 130; i++) {
                put(etcd, keys, "long-ago-" + i);
            }

            MemberIds ids = add(etcd, raw, "--learner");
            awaiting(etcd, raw, () -> assertThat(raw.snapshotIndex()).isGreaterThan(100));
            ByteBuffer database = ByteBuffer.wrap(raw.database()).order(ByteOrder.LITTLE_ENDIAN);
            assertThat(database.capacity()).isPositive();
            assertThat(database.capacity() % 4096).isZero();
            assertThat(database.getInt(16)).isEqualTo(BOLT_MAGIC);

            // The leader does not need the snapshot, but receives it completely before it detects this.
            raw.returnSnapshot();
            awaiting(etcd, raw, () -> assertThat(raw.returned()).containsExactly(true));
            Path returned =
                    etcd.dataDirectory().resolve(String.format("member/snap/%016x.snap.db", raw.snapshotIndex()));
            assertThat(Files.readAllBytes(returned)).isEqualTo(raw.database());

            put(etcd, keys, "after");
            awaiting(etcd, raw, () -> assertThat(raw.committedKeys()).contains("after"));
            awaiting(etcd, raw, () -> run(etcd, "member", "promote", Long.toHexString(ids.raw())));
            put(etcd, keys, "promoted");
            awaiting(etcd, raw, () -> assertThat(raw.committedKeys()).contains("promoted"));
            assertThat(raw.troubles()).isEmpty();
        }
    }

    /** The member IDs. */
    private record MemberIds(long etcd, long raw) {}

    private static MemberIds add(ServerProcess etcd, RawMember raw, String option) {
        List<String> arguments = new ArrayList<>(List.of("member", "add", "raw", "--peer-urls=" + raw.url()));
        if (!option.isEmpty()) {
            arguments.add(option);
        }
        arguments.add("--write-out=json");
        String response = run(etcd, arguments.toArray(String[]::new));
        JsonObject added = JsonParser.parseString(response.substring(response.indexOf('{')))
                .getAsJsonObject();
        JsonObject header = added.getAsJsonObject("header");
        long cluster = header.get("cluster_id").getAsBigInteger().longValue();
        long real = header.get("member_id").getAsBigInteger().longValue();
        long own = added.getAsJsonObject("member").get("ID").getAsBigInteger().longValue();
        raw.join(own, cluster, real, etcd.peerUrl());
        return new MemberIds(real, own);
    }

    private static void put(ServerProcess etcd, List<String> keys, String key) {
        run(etcd, "put", key, "value of " + key);
        keys.add(key);
    }

    private static String run(ServerProcess etcd, String... arguments) {
        return etcd.ctl(arguments).success();
    }

    private static void awaiting(ServerProcess etcd, RawMember raw, ThrowingRunnable condition) {
        try {
            await().atMost(LIMIT).untilAsserted(condition);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(e.getMessage() + "\n" + raw.troubles() + "\n" + etcd.logTail(), e);
        }
    }
}
