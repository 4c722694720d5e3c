package dev.cairn.member.lease;

import com.google.protobuf.ByteString;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.TimeToLive;
import dev.cairn.loops.FairReads;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The leader's response to a request for a lease's time to live, whichever member the client has asked. */
public final class TimeToLives {
    /** Reading more keys than this from the store would delay the other calls of an event loop. */
    private static final int KEYS_INLINE_MAX = 100;

    private TimeToLives() {}

    /** The executor for {@link #lookUp}: the readers if it takes long, otherwise the calling thread. */
    public static Executor executorFor(Lessor lessor, LeaseTimeToLiveRequest request, Executor readers) {
        return request.getKeys() && lessor.keyCount(request.getID()) > KEYS_INLINE_MAX ? readers : Runnable::run;
    }

    /**
     * The memory for the keys of a response. Every member knows their size, not only the leader.
     *
     * @param copies how often the caller holds the bytes of the keys at once
     */
    public static long responseBytes(Lessor lessor, LeaseTimeToLiveRequest request, int copies) {
        return request.getKeys() ? lessor.listingBytes(request.getID(), copies) : 0;
    }

    /**
     * Returns the response without its header; null when keys are requested and not attached yet.
     *
     * @param check runs after each slice of the keys, and may end the lookup by throwing
     * @throws LeaseException NOT_PRIMARY
     */
    public static LeaseTimeToLiveResponse.@Nullable Builder lookUp(
            Lessor lessor, LeaseTimeToLiveRequest request, Runnable check) throws LeaseException {
        Runnable endSlice = () -> {
            FairReads.endSliceIfReader();
            check.run();
        };
        TimeToLive left = lessor.timeToLive(request.getID(), System.nanoTime());
        List<ByteString> keys = request.getKeys() ? lessor.attachedKeys(request.getID(), endSlice) : List.of();
        return keys == null
                ? null
                : LeaseTimeToLiveResponse.newBuilder()
                        .setID(request.getID())
                        .setTTL(left.remainingSeconds())
                        .setGrantedTTL(left.grantedSeconds())
                        .addAllKeys(keys);
    }
}
