package dev.cairn.simulation;

import com.google.protobuf.MessageLite;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.simulation.plan.Workload;
import dev.cairn.testing.history.KeyValue;
import dev.cairn.testing.history.Messages;
import dev.cairn.testing.history.Operation;
import dev.cairn.testing.history.Request;
import dev.cairn.testing.history.Response;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client: sends one request after the other, and records requests and responses in a history. If a request is not
 * answered in time, the client continues, and the outcome is unknown.
 */
final class SimClient {
    static final String ALL_KEYS = "k";
    static final String ALL_KEYS_END = "l";

    private static final String LARGE = "-".repeat(300_000);
    private static final String TOO_LARGE = "-".repeat(1_600_000);

    /** Deletions of all keys spare the lock. */
    private static final String NUMBERED_KEYS_END = "k:";

    /** A client whose last call was answered waits only this fraction of its usual time: 1 / SERVED_PACE. */
    private static final int SERVED_PACE = 4;

    private static final Set<EtcdError> REFUSALS = EnumSet.of(
            EtcdError.REQUEST_TOO_LARGE,
            EtcdError.TOO_MANY_REQUESTS,
            EtcdError.TOO_MANY_LEASES,
            EtcdError.AUTH_OLD_REVISION,
            EtcdError.USER_EMPTY);

    private final int number;
    private final World world;
    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final List<Operation> history;
    private final Workload workload;
    private final KeyJournal journal;
    private final LeaseLedger leases;
    private final TreeMap<String, Long> lastSeen = new TreeMap<>();
    private @Nullable SimProcess home;
    private int values;
    private int refused;

    SimClient(int number, Simulation simulation, World world, List<Operation> history) {
        this.number = number;
        this.world = world;
        this.simulation = simulation;
        this.scheduler = world.scheduler();
        this.random = scheduler.random();
        this.history = history;
        this.workload = world.options().workload();
        this.journal = world.journal();
        this.leases = world.leases();
    }

    /** Sends requests of the workload until the simulation is quiet. */
    void start() {
        askWithin(workload.thinkMillisMax());
    }

    private void askWithin(long millis) {
        scheduler.after(random.nextLong(1_000_000 * millis), "client", () -> {
            SimProcess member = simulation.isQuiet() ? null : member();
            if (member == null) {
                start();
            } else {
                ask(member);
            }
        });
    }

    /** How many requests were refused before they could have an effect. The history has no answers for them. */
    int refused() {
        return refused;
    }

    /** The member for the next request; null if none serves. */
    @Nullable
    SimProcess member() {
        if (home == null || !home.isAlive() || random.nextInt(100) < workload.movePercent()) {
            home = simulation.anyProcess();
        }
        return home;
    }

    private void ask(SimProcess member) {
        String key = key();
        Request.Range all = new Request.Range(ALL_KEYS, ALL_KEYS_END);
        Request.Range some = random.nextBoolean() ? all : new Request.Range(key);
        Request.Range few = workload.keys().anyRange(random);
        switch (workload.kinds().pick(random)) {
            case PUT -> propose(member, new Request.Put(key, value()));
            case PUT_WITH_LEASE -> propose(member, new Request.Put(key, value(), leases.any(random)));
            case GET -> read(member, new Request.Range(key), this::learn);
            case LIST -> read(member, all, this::learn);
            case SERIALIZABLE_READ -> {
                member.execute(() -> journal.read(member.store, some, 0, 0));
                start();
            }
            case READ_OF_THE_PAST -> {
                long revision = journal.anyRevision(random);
                long compacted = journal.compactedTo();
                member.services.read(
                        Completion.of(index -> journal.read(member.store, some, revision, compacted), error -> {}));
                start();
            }
            case DELETE ->
                propose(
                        member,
                        switch (random.nextInt(8)) {
                            case 0 -> new Request.Delete(ALL_KEYS, NUMBERED_KEYS_END);
                            case 1, 2 -> new Request.Delete(few.key(), few.end());
                            default -> new Request.Delete(key);
                        });
            case TXN -> propose(member, compareAndSwap(key));
            case BULK -> propose(member, bulk(few));
            case QUERY -> {
                member.execute(() -> new Query(member, world).run());
                start();
            }
            case REVOKE -> {
                long lease = random.nextInt(4) == 0 ? leases.any(random) : 0;
                propose(member, lease == 0 ? new Request.Put(key, value()) : new Request.Revoke(lease));
            }
        }
    }

    private String key() {
        return workload.keys().any(random);
    }

    private String value() {
        String name = "c" + number + "-" + values++;
        // Long values differ only at their end, or from their start on.
        String filler = "-".repeat(random.nextInt(3) == 0 ? workload.keys().valueBytes() : 0);
        String value = values % 2 == 0 ? name + filler : filler + name;
        if (!simulation.options().extraLoad().large()) {
            return value;
        }
        int dice = random.nextInt(40);
        return dice == 0 ? value + TOO_LARGE : dice < 3 ? value + LARGE : value;
    }

    private Request compareAndSwap(String key) {
        long seen = lastSeen.getOrDefault(key, 0L);
        List<Request> success = new ArrayList<>(List.of(new Request.Put(key, value())));
        if (random.nextInt(3) == 0) {
            String other = key();
            if (!other.equals(key)) {
                success.add(
                        random.nextBoolean()
                                ? new Request.Put(other, value(), anyLeaseOrNone())
                                : new Request.Delete(other));
            }
        }
        return new Request.Txn(List.of(new Request.Compare(key, seen, null)), success, List.of(new Request.Range(key)));
    }

    private Request bulk(Request.Range read) {
        long lease = random.nextInt(3) == 0 ? 0 : leases.any(random);
        List<Request> operations = new ArrayList<>();
        for (int key = 0; key < workload.keys().count(); key++) {
            String name = workload.keys().name(key);
            switch (random.nextInt(8)) {
                case 0, 1 -> {}
                case 2 -> operations.add(new Request.Delete(name));
                default -> operations.add(new Request.Put(name, "c" + number + "-" + values++, lease));
            }
        }
        Collections.shuffle(operations, new Random(random.nextLong()));
        operations.add(random.nextInt(operations.size() + 1), read);
        return new Request.Txn(List.of(), operations, List.of());
    }

    private long anyLeaseOrNone() {
        return random.nextInt(3) == 0 ? leases.any(random) : 0;
    }

    private void propose(SimProcess member, Request request) {
        propose(member, request, 0, this::learn);
    }

    /** @param then receives the result, or null if there is none in time */
    void propose(SimProcess member, Request request, long ttlSeconds, Consumer<Response.@Nullable Result> then) {
        Call call = new Call(request, then);
        if (request instanceof Request.Revoke revoke) {
            leases.revoking(revoke.lease());
        }
        // The response is created on the apply loop of the member and reaches the client after a delay.
        InternalRaftRequest.Builder proposal = Conversions.proposal(request, ttlSeconds);
        if (proposal.hasDeleteRange()) {
            proposal.getDeleteRangeBuilder().setPrevKv(true);
        }
        member.services.propose(proposal, Administrator.CLIENT, new Completion<>() {
            @Override
            public void complete(StoreResponse answer) {
                MessageLite whole = Conversions.whole(answer);
                if (request instanceof Request.Delete delete && !call.over) {
                    checkPrevious(delete, (DeleteRangeResponse) whole);
                }
                call.answer(Conversions.response(whole));
            }

            @Override
            public void fail(EtcdError error) {
                if (error == EtcdError.LEASE_NOT_FOUND || error == EtcdError.LEASE_EXISTS) {
                    call.answer(new Response(0, new Response.LeaseRefused()));
                } else if (REFUSALS.contains(error)) {
                    call.refuse();
                } else {
                    call.fail();
                }
            }

            @Override
            public boolean isAbandoned() {
                return call.over;
            }
        });
    }

    private void checkPrevious(Request.Delete delete, DeleteRangeResponse response) {
        long before = response.getHeader().getRevision() - (response.getDeleted() > 0 ? 1 : 0);
        List<KeyValue> found = Messages.found(response.getPrevKvsList()).keyValues();
        if (world.checked() && !found.equals(journal.keys(new Request.Range(delete.key(), delete.end()), before))) {
            throw new AssertionError("read: " + delete + " returns " + found + " as the keys of revision " + before);
        }
    }

    /** A linearizable read; {@code then} as for {@link #propose}. */
    void read(SimProcess member, Request.Range request, Consumer<Response.@Nullable Result> then) {
        Call call = new Call(request, then);
        member.services.read(
                Completion.of(index -> call.answer(journal.read(member.store, request)), error -> call.fail()));
    }

    private void learn(Response.@Nullable Result result) {
        remember(result);
        // Only answered requests constrain the order of a history, so a client that is served asks again sooner.
        askWithin(workload.thinkMillisMax() / (result == null ? 1 : SERVED_PACE));
    }

    private void remember(Response.@Nullable Result result) {
        if (result instanceof Response.Found found) {
            if (found.keyValues().isEmpty()) {
                lastSeen.clear();
            }
            found.keyValues().forEach(each -> lastSeen.put(each.key(), each.modRevision()));
        } else if (result instanceof Response.Decided decided) {
            decided.results().forEach(this::remember);
        }
    }

    /** A request in flight. */
    private final class Call {
        private final Request request;
        private final Consumer<Response.@Nullable Result> then;
        private final long calledAt = scheduler.now();

        /** Stands in the history until there is an answer. */
        private final int place = history.size();

        private boolean over;

        Call(Request request, Consumer<Response.@Nullable Result> then) {
            this.request = request;
            this.then = then;
            history.add(Operation.unknown(number, request, calledAt));
            scheduler.after(1_000_000 * workload.patienceMillis(), "patience", this::fail);
        }

        /** An answer that comes after the client has given up still tells the history what has happened, and when. */
        void answer(Response response) {
            if (over && request instanceof Request.Txn) {
                // The member leaves out the results of reads for which nobody waits.
                return;
            }
            history.set(place, new Operation(number, request, calledAt, scheduler.now(), response));
            scheduler.after(random.nextLong(500_000), "answer", () -> end(response.result()));
        }

        void fail() {
            scheduler.after(0, "failure", () -> end(null));
        }

        /** The request becomes a read without an answer, so the check fails if it has any effect. */
        void refuse() {
            history.set(place, Operation.unknown(number, new Request.Range(ALL_KEYS), calledAt));
            refused++;
            fail();
        }

        private void end(Response.@Nullable Result result) {
            if (!over) {
                over = true;
                then.accept(result);
            }
        }
    }
}
