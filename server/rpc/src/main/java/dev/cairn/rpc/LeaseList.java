package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.cairn.lease.Lessor;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesResponse;
import dev.cairn.proto.etcdserverpb.LeaseStatus;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.serving.WireMessage;
import io.grpc.MethodDescriptor;
import java.util.AbstractList;

/**
 * The parts of the response to {@code LeaseLeases}: the header, and then the leases in groups. It holds only the IDs,
 * and encodes them while they are sent. As generated objects, a million leases would take more than 100 MB for each
 * caller.
 */
final class LeaseList extends AbstractList<ByteString> {
    static final MethodDescriptor<LeaseLeasesRequest, WireMessage> METHOD =
            WireMessage.method(LeaseGrpc.getLeaseLeasesMethod());

    /** What {@link Lessor#leases} needs for each lease while it sorts them. */
    private static final long SORTING_BYTES = 32;

    private static final int IDS_PER_PART = 1000;

    /** The tag and the length that precede each {@link LeaseStatus}. */
    private static final int PREFIX_BYTES = 2;

    private final LeaseLeasesResponse outline;
    private final long[] ids;

    private LeaseList(LeaseLeasesResponse outline, long[] ids) {
        this.outline = outline;
        this.ids = ids;
    }

    /** @throws KvException RESPONSE_TOO_LARGE */
    static WireMessage of(ResponseHeader header, Lessor lessor, ResponseReservation memory) throws KvException {
        long sortingBytes = SORTING_BYTES * lessor.size();
        KvException.takeOrThrow(memory, sortingBytes);
        long[] ids = lessor.leases();
        memory.release(sortingBytes);
        KvException.takeOrThrow(memory, (long) Long.BYTES * ids.length);
        LeaseLeasesResponse outline =
                LeaseLeasesResponse.newBuilder().setHeader(header).build();
        long size = outline.getSerializedSize();
        for (long id : ids) {
            size += encodedSize(id);
        }
        long partBytes = IDS_PER_PART * encodedSize(-1);
        return WireMessage.ofParts(outline, new LeaseList(outline, ids), Math.toIntExact(size), partBytes, memory);
    }

    private static long encodedSize(long id) {
        return PREFIX_BYTES + CodedOutputStream.computeInt64Size(LeaseStatus.ID_FIELD_NUMBER, id);
    }

    @Override
    public ByteString get(int index) {
        if (index == 0) {
            return outline.toByteString();
        }
        LeaseLeasesResponse.Builder part = LeaseLeasesResponse.newBuilder();
        for (int i = (index - 1) * IDS_PER_PART; i < Math.min(ids.length, index * IDS_PER_PART); i++) {
            part.addLeases(LeaseStatus.newBuilder().setID(ids[i]));
        }
        return part.build().toByteString();
    }

    @Override
    public int size() {
        return 1 + (ids.length + IDS_PER_PART - 1) / IDS_PER_PART;
    }
}
