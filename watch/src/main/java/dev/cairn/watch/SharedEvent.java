package dev.cairn.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.Event;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event.EventType;
import java.io.IOException;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/**
 * An event and its encoding, shared by every response that contains it. Thread-safe: encodings are immutable, and
 * threads that race to create one create the same bytes.
 */
final class SharedEvent {
    /**
     * The memory that an event takes besides its bytes: this object, the event, its revision and the headers of the
     * byte strings.
     */
    private static final int OVERHEAD_BYTES = 192;

    private static final int EVENT_TAG_SIZE = CodedOutputStream.computeTagSize(WatchResponse.EVENTS_FIELD_NUMBER);
    private static final int LENGTH_DELIMITED = 2;

    private final Event event;

    /** All events of the revision, if this event stands for them; usually null. */
    private final @Nullable LongRevision whole;

    private volatile @Nullable ResponsePart part;

    /** The encoding with the previous value, for as long as {@link PreviousValues} or a response holds it. */
    private volatile @Nullable WeakReference<ResponsePart> withPrevious;

    SharedEvent(Event event) {
        this.event = event;
        this.whole = null;
    }

    /** Stands for all events of a long revision that one watcher wants. */
    SharedEvent(Event first, LongRevision whole) {
        this.event = first;
        this.whole = whole;
    }

    @Nullable
    LongRevision whole() {
        return whole;
    }

    Event event() {
        return event;
    }

    /** The main revision of the event. */
    long revision() {
        return event.revision().main();
    }

    /** The memory that the event takes, in bytes. */
    int cost() {
        return OVERHEAD_BYTES + event.key().size() + event.keyValue().size() + (whole == null ? 0 : whole.cost());
    }

    /** The event as a field of the response, including tag and length. */
    ByteString encoded() {
        return part().bytes();
    }

    /** The same encoding as a part of a response. */
    ResponsePart part() {
        ResponsePart known = part;
        if (known == null) {
            known = ResponsePart.of(encode(null));
            part = known;
        }
        return known;
    }

    @Nullable
    ResponsePart withPrevious() {
        WeakReference<ResponsePart> known = withPrevious;
        return known == null ? null : known.get();
    }

    void shareWithPrevious(ResponsePart encoded) {
        withPrevious = new WeakReference<>(encoded);
    }

    private int type() {
        return event.delete() ? EventType.DELETE_VALUE : EventType.PUT_VALUE;
    }

    /** The length of the event without tag and length. 0 previous bytes mean that there is no previous key-value. */
    private int length(int previousBytes) {
        int previous = CodedOutputStream.computeTagSize(dev.cairn.proto.mvccpb.Event.PREV_KV_FIELD_NUMBER)
                + CodedOutputStream.computeUInt32SizeNoTag(previousBytes)
                + previousBytes;
        return (event.delete()
                        ? CodedOutputStream.computeEnumSize(dev.cairn.proto.mvccpb.Event.TYPE_FIELD_NUMBER, type())
                        : 0)
                + CodedOutputStream.computeBytesSize(dev.cairn.proto.mvccpb.Event.KV_FIELD_NUMBER, event.keyValue())
                + (previousBytes == 0 ? 0 : previous);
    }

    /** The length of the result of {@link #encode} for a previous key-value of this size; 0 for none. */
    int size(int previousBytes) {
        int length = length(previousBytes);
        return EVENT_TAG_SIZE + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
    }

    /** Like {@link #encoded}, but includes the key-value that the event replaced. */
    ByteString encode(@Nullable ByteString previous) {
        ByteString keyValue = event.keyValue();
        int previousBytes = previous == null ? 0 : previous.size();
        int length = length(previousBytes);
        int size = size(previousBytes);
        byte[] bytes = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeTag(WatchResponse.EVENTS_FIELD_NUMBER, LENGTH_DELIMITED);
            out.writeUInt32NoTag(length);
            if (event.delete()) {
                out.writeEnum(dev.cairn.proto.mvccpb.Event.TYPE_FIELD_NUMBER, type());
            }
            out.writeBytes(dev.cairn.proto.mvccpb.Event.KV_FIELD_NUMBER, keyValue);
            if (previous != null) {
                out.writeBytes(dev.cairn.proto.mvccpb.Event.PREV_KV_FIELD_NUMBER, previous);
            }
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new IllegalStateException("encoded event exceeds its computed size of " + size + " bytes", e);
        }
        return UnsafeByteOperations.unsafeWrap(bytes);
    }
}
