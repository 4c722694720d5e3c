package dev.cairn.it.oracle;

import com.google.protobuf.Message;
import dev.cairn.it.process.ServerProcess;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Sends each call to our server and a real etcd, and keeps a trace of the last calls. Confined to the run's thread. */
final class Duel implements AutoCloseable {
    private static final int TRACE_MAX = 12;
    private static final long BACKGROUND_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final Set<Rpc> SHOWS_BACKGROUND_JOB = EnumSet.of(Rpc.HASH_KV, Rpc.STATUS);

    private final Peer ours;
    private final Peer real;
    private final boolean bothAreEtcd;
    private final Deque<String> trace = new ArrayDeque<>();
    private final FieldCensus census = new FieldCensus();

    /** @param fault modifies the responses of our server, to verify that differences are found */
    Duel(ServerProcess ourServer, ServerProcess realServer, UnaryOperator<Message> fault) {
        this.ours = new Peer("ours", ourServer.target(), fault);
        this.real = new Peer("real", realServer.target(), UnaryOperator.identity());
        this.bothAreEtcd = ourServer.program().equals(realServer.program());
    }

    Peer ours() {
        return ours;
    }

    Peer real() {
        return real;
    }

    /** Sends a call to both servers; returns the outcome of the real one, which ours must equal. */
    Outcome compare(Call call) {
        note(call.toString());
        Outcome expected = real.call(call);
        if (!bothAreEtcd) {
            expected = new KeysOnlyLeases(real, call).addTo(expected);
        }
        Outcome actual = ours.call(call);
        Optional<String> difference = Comparison.difference(call, actual, expected);
        // A compaction continues after its response, and its digest is stored only when it has finished. The storage
        // version is determined some time after the start.
        long deadline = System.nanoTime() + BACKGROUND_LIMIT_NANOS;
        while (SHOWS_BACKGROUND_JOB.contains(call.rpc())
                && difference.isPresent()
                && System.nanoTime() - deadline < 0) {
            expected = real.call(call);
            actual = ours.call(call);
            difference = Comparison.difference(call, actual, expected);
        }
        if (difference.isPresent()) {
            throw new AssertionError(
                    difference.get() + "\ncall: " + call + "\nours: " + actual + "\nreal: " + expected);
        }
        census.note(call.request());
        expected.messages().forEach(census::note);
        census.noteStatus(expected.status());
        return expected;
    }

    /** The fields of the calls and of the matching responses. */
    FieldCensus census() {
        return census;
    }

    void note(String what) {
        if (trace.size() == TRACE_MAX) {
            trace.removeFirst();
        }
        trace.addLast(what);
    }

    /** The failure with the preceding calls and the command to repeat the run. */
    AssertionError report(AssertionError failure, String where, String replay) {
        return new AssertionError(
                where + ": " + failure.getMessage() + "\nlast calls:\n  " + String.join("\n  ", trace) + "\nreplay: "
                        + replay,
                failure);
    }

    @Override
    public void close() {
        ours.close();
        real.close();
    }
}
