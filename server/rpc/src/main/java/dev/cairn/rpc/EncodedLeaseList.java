package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.cairn.http2.HeldBytes;
import dev.cairn.lease.Lessor;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.ResponseShare;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesResponse;
import dev.cairn.proto.etcdserverpb.LeaseStatus;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import io.grpc.MethodDescriptor;
import java.io.InputStream;
import java.util.AbstractList;

/**
 * The response to {@code LeaseLeases}. It holds only the IDs, counted in a {@link ResponseShare}, and encodes them
 * while they are sent. As generated objects, a million leases would take more than 100 MB for each caller.
 */
final class EncodedLeaseList implements EncodedResponse {
    static final MethodDescriptor<LeaseLeasesRequest, EncodedLeaseList> METHOD =
            LeaseGrpc.getLeaseLeasesMethod().toBuilder(
                            LeaseGrpc.getLeaseLeasesMethod().getRequestMarshaller(),
                            (Encoder<EncodedLeaseList>) EncodedLeaseList::stream)
                    .build();

    /** What {@link Lessor#leases} needs for each lease while it sorts them. */
    private static final long SORTING_BYTES = 32;

    private static final int IDS_PER_PART = 1000;

    /** The tag and the length that precede each {@link LeaseStatus}. */
    private static final int PREFIX_BYTES = 2;

    private final ByteString header;
    private final long[] ids;
    private final ResponseShare memory;

    private EncodedLeaseList(ResponseHeader header, long[] ids, ResponseShare memory) {
        this.header = LeaseLeasesResponse.newBuilder().setHeader(header).build().toByteString();
        this.ids = ids;
        this.memory = memory;
    }

    /** @throws KvException RESPONSE_TOO_LARGE */
    static EncodedLeaseList of(ResponseHeader header, Lessor lessor, MemoryAccount responses) throws KvException {
        try (ResponseShare sorting = ResponseShare.of(responses)) {
            sorting.take(SORTING_BYTES * lessor.size());
            long[] ids = lessor.leases();
            ResponseShare memory = sorting.newPart();
            memory.take((long) Long.BYTES * ids.length);
            return new EncodedLeaseList(header, ids, memory);
        }
    }

    @Override
    public long encodedSize() {
        long size = header.size();
        for (long id : ids) {
            size += PREFIX_BYTES + CodedOutputStream.computeInt64Size(LeaseStatus.ID_FIELD_NUMBER, id);
        }
        return size;
    }

    @Override
    public void close() {
        memory.close();
    }

    /** Messages whose concatenation is the response: the header, and then the leases in groups. */
    private final class Parts extends AbstractList<ByteString> {
        @Override
        public ByteString get(int index) {
            if (index == 0) {
                return header;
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

    /** The port counts only the part that is being sent, because the share counts the IDs. */
    private static final class PartStream extends ConcatenatedStream implements HeldBytes {
        private final int heldBytes;

        PartStream(Parts parts, int size, Runnable onClose) {
            super(parts, size, onClose);
            int longestId = CodedOutputStream.computeInt64Size(LeaseStatus.ID_FIELD_NUMBER, -1);
            heldBytes = Math.min(size, IDS_PER_PART * (PREFIX_BYTES + longestId));
        }

        @Override
        public int heldBytes() {
            return heldBytes;
        }
    }

    private InputStream stream() {
        return new PartStream(new Parts(), Math.toIntExact(encodedSize()), this::close);
    }
}
