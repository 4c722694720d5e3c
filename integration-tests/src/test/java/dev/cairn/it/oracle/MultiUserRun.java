package dev.cairn.it.oracle;

import com.google.protobuf.Message;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.HashKVRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * One run with several users, with and without permissions: the calls of a seed are sent to both servers one after the
 * other, and each pair of responses is compared immediately. Confined to the test's thread.
 */
final class MultiUserRun implements AutoCloseable {
    private static final int WATCH_PER_MILLE = 40;

    private final long seed;
    private final String replay;
    private final Duel duel;
    private final CallSource source;
    private final MultiUserCalls calls;
    private final boolean signedTokens;

    /** The users who have been deleted or have got another password since their last login. */
    private final Set<String> revoked = new HashSet<>();

    private int callCount;
    private int refused;
    private int permitted;

    MultiUserRun(
            long seed,
            String replay,
            ServerProcess ourServer,
            ServerProcess realServer,
            UnaryOperator<Message> fault,
            boolean signedTokens) {
        this.signedTokens = signedTokens;
        this.seed = seed;
        this.replay = replay;
        this.duel = new Duel(ourServer, realServer, fault);
        this.source = new CallSource(seed, false);
        this.calls = new MultiUserCalls(source);
    }

    /**
     * Runs the calls. An AssertionError contains the first difference, the preceding calls, and the command to repeat
     * the run.
     */
    void run(int count) {
        try {
            while (callCount < count) {
                callCount++;
                if (source.chance(WATCH_PER_MILLE)) {
                    watch(comparable(calls.speaker()));
                } else {
                    step(calls.next());
                }
            }
            calls.closing().forEach(this::step);
            duel.compare(new Call(Rpc.HASH_KV, HashKVRequest.getDefaultInstance()));
        } catch (AssertionError e) {
            throw duel.report(e, "seed " + seed + ", call " + callCount, replay);
        }
    }

    FieldCensus census() {
        return duel.census();
    }

    /** The number of calls that were rejected because of missing permissions or an invalid identity. */
    int refused() {
        return refused;
    }

    /** The number of successful calls. */
    int permitted() {
        return permitted;
    }

    /** etcd accepts the signed token of a revoked login, so both servers get an invalid one in its place. */
    private String comparable(String speaker) {
        return signedTokens && revoked.contains(speaker) ? Call.FORGER : speaker;
    }

    private void noteRevocation(Message request) {
        if (request instanceof AuthUserDeleteRequest deletion) {
            revoked.add(deletion.getName());
        } else if (request instanceof AuthUserChangePasswordRequest change) {
            revoked.add(change.getName());
        } else if (request instanceof AuthenticateRequest login) {
            revoked.remove(login.getName());
        }
    }

    private void step(Call call) {
        Outcome outcome = duel.compare(call.by(comparable(call.speaker())));
        if (outcome.succeeded()) {
            noteRevocation(call.request());
            permitted++;
        } else if (outcome.status().contains("permission denied")
                || outcome.status().contains("user name is empty")
                || outcome.status().contains("invalid auth token")) {
            refused++;
        }
        calls.observe(call, outcome);
    }

    /** Opens a watch on its own stream and compares the response to its creation. */
    private void watch(String speaker) {
        WatchCreateRequest request =
                source.watch().toBuilder().setStartRevision(0).build();
        duel.note(speaker + ": watch {" + Call.shorten(request.toString().replace('\n', ' ')) + "}");
        try (WatchLane left = duel.ours().openWatch(speaker);
                WatchLane right = duel.real().openWatch(speaker)) {
            WatchResponse expected = right.create(request);
            WatchResponse actual = left.create(request);
            Optional<String> difference =
                    Comparison.difference("", Comparison.withoutIdentity(actual), Comparison.withoutIdentity(expected));
            if (difference.isPresent()) {
                throw new AssertionError("created: " + difference.get() + "\nours: " + actual + "real: " + expected);
            }
            duel.census().note(request);
            duel.census().note(expected);
            if (expected.getCanceled()) {
                refused++;
            }
        }
    }

    @Override
    public void close() {
        duel.close();
    }
}
