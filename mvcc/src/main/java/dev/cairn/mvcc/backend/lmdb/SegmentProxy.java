package dev.cairn.mvcc.backend.lmdb;

import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import dev.cairn.jdk.JdkInternals;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.util.Comparator;
import jnr.ffi.Pointer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.BufferProxy;
import org.lmdbjava.DbiFlagSet;

/**
 * Passes direct buffers to LMDB and back, as the size and address in an {@code MDB_val}. Unlike lmdbjava's own proxy,
 * it needs no flags for the JVM.
 *
 * <p>A transaction or cursor has one buffer for keys and one for values, whose private fields are pointed at each
 * record in turn. If the JVM denies that, each record gets a new buffer, which makes long lists slower. See
 * docs/internals/decisions/0002-store-layout.md#the-binding. Stateless.
 */
final class SegmentProxy extends BufferProxy<ByteBuffer> {
    static final SegmentProxy INSTANCE = new SegmentProxy();

    /** The whole address space. The accessors of a {@link Pointer} would each make a call through JNI. */
    @SuppressWarnings("restricted")
    private static final MemorySegment MEMORY = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

    /** The largest segment that the JDK turns into a buffer. */
    private static final int BUFFER_BYTES_MAX = Integer.MAX_VALUE - 8;

    private static final ByteBuffer EMPTY = ByteBuffer.allocateDirect(0);
    private static final @Nullable Setters SETTERS = findSetters();

    /** They write the private fields of a {@link Buffer}. */
    private record Setters(MethodHandle address, MethodHandle capacity) {
        ByteBuffer point(ByteBuffer buffer, long start, int bytes) {
            try {
                address.invokeExact((Buffer) buffer, start);
                capacity.invokeExact((Buffer) buffer, bytes);
                return buffer.clear();
            } catch (Error e) {
                throw e;
            } catch (Throwable e) {
                throw new IllegalStateException("cannot write the fields of a buffer", e);
            }
        }
    }

    private SegmentProxy() {}

    private static @Nullable Setters findSetters() {
        try {
            MethodHandles.Lookup lookup = JdkInternals.lookup();
            return new Setters(
                    lookup.findSetter(Buffer.class, "address", long.class),
                    lookup.findSetter(Buffer.class, "capacity", int.class));
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }

    /** Returns null, because it allocates no memory that the caller would have to keep. */
    @Override
    protected @Nullable Pointer in(ByteBuffer buffer, Pointer value) {
        if (!buffer.isDirect()) {
            throw new IllegalArgumentException("LMDB needs a direct buffer");
        }
        set(value, buffer.remaining(), MemorySegment.ofBuffer(buffer).address());
        return null;
    }

    /** Asks LMDB to reserve space for a value, so LMDB reads only the size. */
    @Override
    protected @Nullable Pointer in(ByteBuffer unused, int bytes, Pointer value) {
        set(value, bytes, 0);
        return null;
    }

    private static void set(Pointer value, long bytes, long address) {
        MEMORY.set(JAVA_LONG_UNALIGNED, value.address() + STRUCT_FIELD_OFFSET_SIZE, bytes);
        MEMORY.set(JAVA_LONG_UNALIGNED, value.address() + STRUCT_FIELD_OFFSET_DATA, address);
    }

    @Override
    protected ByteBuffer out(ByteBuffer previous, Pointer value) {
        long bytes = MEMORY.get(JAVA_LONG_UNALIGNED, value.address() + STRUCT_FIELD_OFFSET_SIZE);
        long address = MEMORY.get(JAVA_LONG_UNALIGNED, value.address() + STRUCT_FIELD_OFFSET_DATA);
        if (bytes > BUFFER_BYTES_MAX) {
            // The length is damaged. The store finds that out, because an empty record lacks its checksum.
            bytes = 0;
        }
        return SETTERS == null
                ? MEMORY.asSlice(address, bytes).asByteBuffer()
                : SETTERS.point(previous, address, (int) bytes);
    }

    @Override
    protected ByteBuffer allocate() {
        return EMPTY.duplicate();
    }

    @Override
    protected void deallocate(ByteBuffer buffer) {
        // The buffers own no memory.
    }

    @Override
    protected byte[] getBytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }

    // Only lmdbjava's iterators call the remaining methods. The store uses cursors.

    @Override
    public Comparator<ByteBuffer> getComparator(DbiFlagSet flags) {
        throw new UnsupportedOperationException("only LMDB compares keys");
    }

    @Override
    protected boolean containsPrefix(ByteBuffer buffer, ByteBuffer prefix) {
        throw new UnsupportedOperationException("only LMDB compares keys");
    }

    @Override
    protected ByteBuffer prefixSuccessor(ByteBuffer buffer) {
        throw new UnsupportedOperationException("only LMDB compares keys");
    }
}
