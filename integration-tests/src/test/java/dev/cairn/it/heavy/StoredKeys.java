package dev.cairn.it.heavy;

import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.v3electionpb.CampaignRequest;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Random;

/**
 * The data that makes responses long: values of 1 MB, a lease with many long keys, a role with a long permission, and
 * an election with a leader, whose key also holds the lock of that name. Confined to one thread.
 */
final class StoredKeys {
    static final int LONG_VALUES = 4;
    static final ByteString PREFIX = bytes("/heavy/");
    static final ByteString END = bytes("/heavy0");
    static final String V2_DIRECTORY = "/v2/keys/heavy";

    /** The name of the user, the role, the lock and the election. */
    static final String NAME = "heavy";

    /** The leader's lease, with which a lock or a campaign succeeds at once. */
    static final long HOLDING_LEASE = 1;

    /** The lease with many keys. A lock or a campaign with it waits. */
    static final long WAITING_LEASE = 2;

    static final ByteString LEADER_KEY = bytes(NAME + "/" + HOLDING_LEASE);

    private static final int LEASED_KEYS = 1000;
    private static final int LEASED_KEY_BYTES = 1000;

    private final StubClient client;
    private long oldestRevision;
    private long leaderRevision;

    /** The client needs a deadline, so that a member that does not serve fails the round. */
    StoredKeys(StubClient client) {
        this.client = client;
    }

    static ByteString key(int number) {
        return PREFIX.concat(bytes("k" + number));
    }

    Arguments arguments(Random random, long lease) {
        return new Arguments(random, oldestRevision, leaderRevision, lease);
    }

    /** Writes again what earlier calls have deleted. */
    void restore() {
        for (long lease : new long[] {HOLDING_LEASE, WAITING_LEASE}) {
            unlessPresent(() -> client.grant(lease, 100_000));
        }
        var all = RangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(END).setCountOnly(true);
        if (client.get(all).getCount() < LONG_VALUES + LEASED_KEYS) {
            putKeys();
        }
        // A former waiter that is still there would be ahead of the leader.
        client.delete(NAME + "/" + WAITING_LEASE);
        var campaign = CampaignRequest.newBuilder().setName(bytes(NAME)).setLease(HOLDING_LEASE);
        leaderRevision = client.stub(ElectionGrpc::newBlockingStub)
                .campaign(campaign.setValue(Arguments.LONG_TEXT).build())
                .getLeader()
                .getRev();
        restoreUser();
    }

    private void putKeys() {
        for (int i = 0; i < LONG_VALUES; i++) {
            putLongValue(i);
        }
        for (int first = 0; first < LEASED_KEYS; first += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = first; i < first + 100; i++) {
                ByteString key = PREFIX.concat(bytes("leased" + i + "k".repeat(LEASED_KEY_BYTES)));
                txn.addSuccessBuilder().getRequestPutBuilder().setKey(key).setLease(WAITING_LEASE);
            }
            client.txn(txn);
        }
    }

    private void restoreUser() {
        unlessPresent(() -> {
            client.addRole(NAME);
            client.permit(NAME, Permission.newBuilder().setKey(Arguments.LONG_TEXT.substring(0, 100_000)));
        });
        unlessPresent(() -> client.addUser(NAME, "k"));
        client.grantRole(NAME, NAME);
    }

    private static void unlessPresent(Runnable creation) {
        try {
            creation.run();
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION) {
                throw e;
            }
        }
    }

    /** Gives watchers a long event, and compacts a version that unread responses may still need. */
    void overwriteAndCompact(int number) {
        oldestRevision = putLongValue(number);
        client.kv()
                .compact(CompactionRequest.newBuilder()
                        .setRevision(oldestRevision)
                        .build());
    }

    /** Does what a polite client does, with a long value. */
    void writeAndRead() {
        putLongValue(0);
        var found = client.get(RangeRequest.newBuilder().setKey(key(0)));
        assertThat(found.getKvs(0).getValue().equals(Arguments.LONG_TEXT))
                .as("the value is read back")
                .isTrue();
    }

    private long putLongValue(int number) {
        return client.put(PutRequest.newBuilder().setKey(key(number)).setValue(Arguments.LONG_TEXT));
    }
}
