package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/**
 * Mistakes that the scenarios must find. Each is an edit to a copy of the product's source, so the product needs no
 * switches. When the edited lines change, the edit here must follow.
 */
enum PlantedRace {
    /** Completeness is judged by a revision that was read before the lock was taken. */
    STRANDED_EVENT(
            Scenario.WATCH,
            "events of watcher",
            new Edit(
                    "watch/src/main/java/dev/cairn/watch/Backlog.java",
                    "if (copyComplete(watcher, events)) {",
                    "if (copyComplete(watcher, events) && (watcher.state != State.LIVE"
                            + " || events.get(0).revision() <= Math.max(published, watcher.next - 1)"
                            + " || !events.removeIf(event -> true))) {")),
    /** A reader misses changes that are flushed and dropped between its two steps. */
    TRANSACTION_BEFORE_OVERLAY(
            Scenario.STORE,
            "one revision",
            new Edit(
                    Sources.STORE + "view/StoreState.java",
                    "return new ReadView(view, at.backend().read(), at.counts(), revisions, failure, limits);",
                    "ReadTxn txn = at.backend().read();"
                            + " return new ReadView(at.overlay().view(), txn, at.counts(), revisions, failure, limits);")),
    /** The apply loop waits for the flusher's lock with an open view, and the holder of that lock waits for readers. */
    VIEW_ACROSS_FLUSH(
            Scenario.DEFRAGMENT,
            "no end",
            new Edit(
                    Sources.STORE + "write/WriteScope.java",
                    "view.close();\n            flusher.flushPart();",
                    "flusher.flushPart(); view.close();"),
            new Edit(
                    Sources.STORE + "flush/StoreFlusher.java",
                    "return state.backend().defragment(throttle);",
                    "state.backend().defragment(throttle).close(); return () -> {};")),
    /** Two threads take the same piece, and nobody takes the next one. */
    PIECE_TAKEN_TWICE(
            Scenario.IMPORT,
            "on Fray|no end|eadlock",
            new Edit(
                    Sources.STORE + "snapshot/ParallelCompression.java",
                    "Piece piece = waiting.poll();",
                    "Piece piece = waiting.peek(); waiting.poll();")),
    /** A stream that begins during the close keeps its store open. */
    STORE_BEGUN_AFTER_CLOSE(
            Scenario.ARRIVING_STORES,
            "stores after the close",
            new Edit(
                    "server/storage/src/main/java/dev/cairn/storage/install/IncomingSnapshots.java",
                    "superfluous = closed ? next : arriving;",
                    "superfluous = arriving;")),
    /** A response that is dropped during a read takes its missing copies for damage. */
    COPIES_DROPPED_DURING_READ(
            Scenario.RESPONSE,
            "is missing",
            new Edit(Sources.STORE + "range/DeferredKeyValues.java", "checkPin();\n        throw", "throw")),
    /** A compaction comes between the end of the pin of postponed ranges and their view. */
    VIEW_AFTER_PIN(
            Scenario.POSTPONED_RANGES,
            "the range",
            new Edit(
                    Sources.STORE + "range/PostponedRanges.java",
                    "StoreResponse complete;",
                    "StoreResponse complete; history.close();")),
    /** A write whose patience has ended starts a batch although another batch has just taken it. */
    WRITE_IN_TWO_BATCHES(
            Scenario.V2_WRITES,
            "committed writes",
            new Edit(
                    "server/v2/src/main/java/dev/cairn/v2/WriteQueues.java",
                    "if (queue.waiting.remove(write) == null) {",
                    "if (queue.waiting.remove(write) == null && write.isAnswered()) {")),

    /** The thread that runs the Raft loop misses input that arrives during its turn. */
    INPUT_LEFT_BEHIND(
            Scenario.LOOPS,
            "answers",
            new Edit(Sources.LOOPS + "SharedDuty.java", "return worked || requested;", "return worked;")),
    /** A thread goes to sleep without a last look for work. */
    LOST_WAKE_UP(
            Scenario.LOOPS,
            "answers",
            new Edit(Sources.LOOPS + "DutyThread.java", "if (round() == 0 && !stopping) {", "if (!stopping) {")),
    PROPOSAL_AFTER_STOP(
            Scenario.STOP,
            "answers",
            new Edit(Sources.MEMBER + "loop/Proposals.java", "} else if (stopped) {", "} else if (wasStopped) {"),
            new Edit(
                    Sources.MEMBER + "loop/Proposals.java",
                    "long id = ids.next();",
                    "boolean wasStopped = stopped; long id = ids.next();")),
    /** Renewals can find a lease before it has its expiry. */
    LEASE_WITHOUT_EXPIRY(
            Scenario.LEASES,
            "has expired",
            new Edit(
                    "lease/src/main/java/dev/cairn/lease/Lessor.java",
                    "tables.put(Table.LEASE, LeaseFormat.key(id), LeaseFormat.value(id, ttlSeconds, Checkpoint.NONE));",
                    "leases.put(id, lease);")),
    /** The writer accepts new work only after it has looked at the queue. */
    RECORD_LEFT_BEHIND(
            Scenario.AUDIT,
            "responses",
            new Edit("server/admin/src/main/java/dev/cairn/admin/audit/AuditLog.java", "scheduled.set(false);", ""),
            new Edit(
                    "server/admin/src/main/java/dev/cairn/admin/audit/AuditLog.java",
                    "more = writeBatch();\n        }",
                    "more = writeBatch(); } scheduled.set(false);")),
    /** The uploads ask whether the filler is idle only after their listing, which may lack what it has written. */
    GAP_FILLED_TWICE(
            Scenario.BACKUP_GAP,
            "segments in the bucket",
            new Edit(
                    "server/backup/src/main/java/dev/cairn/backup/upload/SegmentUploads.java",
                    "archive != null && mayFill",
                    "archive != null && archive.filler().isIdle()")),

    /** A connection that was at its share is not made ready when one of its reads ends. */
    LANE_LEFT_BEHIND(
            Scenario.READS,
            "reads that ran",
            new Edit(Sources.LOOPS + "FairReads.java", "ready.remove(lane);", "boolean was = ready.remove(lane);"),
            new Edit(
                    Sources.LOOPS + "FairReads.java",
                    "lane.clockNanos += tookNanos;\n            offer(lane);",
                    "if (was) { offer(lane); }")),
    /** A ticket that was cancelled just before it joined the queue is granted, and nobody releases it. */
    QUEUED_AFTER_CANCEL(
            Scenario.WAITING_READS,
            "reads that ended|bytes in the account",
            new Edit(
                    "support/runtime/src/main/java/dev/cairn/memory/MemoryQueue.java",
                    "if (state != State.NEW) {",
                    "if (false) {")),
    /** Only the pool looks whether a task is cancelled, and the event loop does not look again. */
    CONTINUED_AFTER_CANCEL(
            Scenario.OFFLOAD,
            "calls that ended",
            new Edit(
                    "server/serving/src/main/java/dev/cairn/serving/OffloadedTask.java",
                    "() -> finish(outcome)",
                    "() -> queued.continuation().accept(outcome)")),
    /** A request that another event loop has granted continues although it was cancelled in between. */
    GRANTED_AFTER_CANCEL(
            Scenario.ADMISSION,
            "requests that ended",
            new Edit(
                    "server/serving/src/main/java/dev/cairn/serving/RequestReservation.java",
                    "if (state == State.WAITING) {",
                    "if (true) {")),
    /** A read that is cancelled just after it has begun to wait keeps its ticket. */
    READ_AFTER_CANCEL(
            Scenario.PROXY_READS,
            "reads that ended|bytes in the account",
            new Edit("server/proxy/src/main/java/dev/cairn/proxy/rpc/ArrivingResponse.java", "awaited.cancel();", "")),
    /** A request sees a renewal of its lease in flight, which ends before the request joins those that wait. */
    FORGOTTEN_RENEWAL(
            Scenario.PROXY_RENEWALS,
            "requests with one outcome",
            new Edit(
                    "server/proxy/src/main/java/dev/cairn/proxy/rpc/Renewals.java",
                    "synchronized (lock) {\n            if (!waiting.containsKey(lease)) {",
                    "boolean known; synchronized (lock) { known = waiting.containsKey(lease); }"
                            + " synchronized (lock) { if (!known && !waiting.containsKey(lease)) {")),
    /** A thread finds nothing more to send, and a renewal ends before it has said so. */
    STRANDED_RENEWAL(
            Scenario.FORWARDED_RENEWALS,
            "responses and status",
            new Edit(
                    "server/member/src/main/java/dev/cairn/member/lease/KeepAliveStreams.java",
                    "sending = false;\n                return null;\n            }",
                    "} synchronized (lock) { sending = false; return null; }")),
    /** A call looks whether the port is closed before the port knows of the call. */
    CALL_AFTER_CLOSE(
            Scenario.IN_PROCESS,
            "ended calls",
            new Edit(
                    Sources.IN_PROCESS + "InProcessPort.java",
                    "open.add(call);\n        if (closed) {",
                    "boolean was = closed; open.add(call); if (was) {")),
    /**
     * Calls are still admitted while the leases are revoked: a new lock stays, or a read succeeds after a lock's end.
     */
    LOCK_DURING_CLOSE(
            Scenario.CLIENT,
            "keys left|held after the TTL",
            new Edit(Sources.CLIENT + "engine/Connection.java", "thread.execute(() -> closed = true);", ""),
            new Edit(
                    Sources.CLIENT + "engine/Connection.java",
                    "thread.stop();",
                    "closed = true; endAll(Activity::abort); thread.stop();")),
    /** A caller looks whether the client thread runs before it queues its task. */
    TASK_AFTER_STOP(
            Scenario.CLIENT,
            "on Fray",
            new Edit(
                    Sources.CLIENT + "engine/ClientThread.java",
                    "tasks.add(task);\n        if (stopped) {",
                    "boolean was = stopped; tasks.add(task); if (was) {")),

    /** A key is written with a new lease, while its close waits only for the revocation of the former one. */
    WRITE_AFTER_CLOSE(
            Scenario.KEPT_KEY,
            "after the close",
            new Edit(
                    Sources.CLIENT + "lease/Keeper.java",
                    "lease = granted;\n            if (closed) {",
                    "lease = granted; if (false) {")),

    /** A caller looks whether its client is closed before it queues its task, and the task does not look again. */
    OPENED_IN_CLOSED_SCOPE(
            Scenario.DERIVED_CLIENT,
            "closed client's work|keys left|on Fray|no end after",
            new Edit(Sources.CLIENT + "engine/Connection.java", "closed || scope.isClosed()", "closed"),
            new Edit(
                    Sources.CLIENT + "engine/ClientContext.java",
                    "() -> connection.start(activity, scope)",
                    "scope.isClosed() ? activity::abort : () -> connection.start(activity, scope)")),

    /** A caller ends its renewal itself, while the response ends it too. */
    RENEWAL_ENDED_TWICE(
            Scenario.SHARED_STREAMS,
            "ends of a call",
            new Edit(
                    Sources.REMOTE + "RenewalStreams.java",
                    "network.execute(() -> end(Status.CANCELLED));",
                    "end(Status.CANCELLED);")),

    /** A caller takes a watcher that has yet to join its stream for one that has left it. */
    CANCEL_BEFORE_JOIN(
            Scenario.SHARED_STREAMS,
            "ends of a call",
            new Edit(
                    Sources.REMOTE + "RemoteWatcher.java",
                    "public void cancel() {",
                    "public void cancel() { if (stream == null && ending == null) { return; }"));

    private static final class Sources {
        static final Path ROOT = Path.of("..", "..");
        static final String STORE = "mvcc/src/main/java/dev/cairn/mvcc/";
        static final String IN_PROCESS = "server/transport/src/main/java/dev/cairn/transport/inprocess/";
        static final String CLIENT = "client/core/src/main/java/dev/cairn/clientcore/";
        static final String REMOTE = "client/core/src/main/java/dev/cairn/remote/";
        static final String LOOPS = "support/runtime/src/main/java/dev/cairn/loops/";
        static final String MEMBER = "server/member/src/main/java/dev/cairn/member/";
    }

    private record Edit(String file, String original, String planted) {}

    final Scenario scenario;

    /** A regular expression for a part of the finding's text. */
    final String symptom;

    private final List<Edit> edits;

    PlantedRace(Scenario scenario, String symptom, Edit... edits) {
        this.scenario = scenario;
        this.symptom = symptom;
        this.edits = List.of(edits);
    }

    /** Writes the classes with the edits of all these races to the directory. */
    static void compile(List<PlantedRace> races, Path directory) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", directory.toString()));
        for (PlantedRace race : races) {
            for (Edit edit : race.edits) {
                Path copy = directory.resolve(edit.file());
                if (!Files.exists(copy)) {
                    Files.createDirectories(copy.getParent());
                    Files.copy(Sources.ROOT.resolve(edit.file()), copy);
                    arguments.add(copy.toString());
                }
                String source = Files.readString(copy);
                assertThat(source)
                        .as("the place of %s in %s", race, edit.file())
                        .containsOnlyOnce(edit.original());
                Files.writeString(copy, source.replace(edit.original(), edit.planted()));
            }
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(status).as("%s", errors).isZero();
    }
}
