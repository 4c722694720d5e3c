package dev.cairn.v2.admin;

import dev.cairn.json.JsonWriter;
import dev.cairn.v2.KeyRequest.Intent;
import dev.cairn.v2.http.KeyOperations;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The counters of {@code /v2/stats/store} since the start of this member. Thread-safe. */
public final class StoreCounters implements KeyOperations {
    /** The order in etcd's responses. */
    private static final List<Intent> ORDER = List.of(
            Intent.GET,
            Intent.SET,
            Intent.DELETE,
            Intent.UPDATE,
            Intent.CREATE,
            Intent.COMPARE_AND_SWAP,
            Intent.COMPARE_AND_DELETE);

    /** Indexed by the ordinal of the intent. */
    private final LongAdder[] succeeded = adders();

    private final LongAdder[] failed = adders();
    private final LongSupplier expiredLeases;
    private final LongSupplier watchers;

    /**
     * @param expiredLeases the number of leases that this member has expired, because v2 nodes expire by leases
     * @param watchers the current number of watchers of both APIs
     */
    public StoreCounters(LongSupplier expiredLeases, LongSupplier watchers) {
        this.expiredLeases = expiredLeases;
        this.watchers = watchers;
    }

    private static LongAdder[] adders() {
        return Stream.generate(LongAdder::new).limit(Intent.values().length).toArray(LongAdder[]::new);
    }

    @Override
    public void done(Intent intent, boolean success) {
        (success ? succeeded : failed)[intent.ordinal()].increment();
    }

    String json() {
        JsonWriter json = new JsonWriter().beginObject();
        for (Intent intent : ORDER) {
            json.field(field(intent) + "Success", succeeded[intent.ordinal()].sum());
            json.field(field(intent) + "Fail", failed[intent.ordinal()].sum());
        }
        json.field("expireCount", expiredLeases.getAsLong());
        json.field("watchers", watchers.getAsLong());
        return json.endObject().toString();
    }

    /** The prefix of the names of the intent's two counters. */
    private static String field(Intent intent) {
        return switch (intent) {
            case GET -> "gets";
            case SET -> "sets";
            case DELETE -> "delete";
            case UPDATE -> "update";
            case CREATE -> "create";
            case COMPARE_AND_SWAP -> "compareAndSwap";
            case COMPARE_AND_DELETE -> "compareAndDelete";
        };
    }
}
