package dev.cairn.transport.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import javax.net.ssl.SNIHostName;

/** Checks the host name in a TLS client's first message (RFC 6066). Stateless. */
final class ServerName {
    /** How Java's TLS implementation handles the host name. */
    enum Kind {
        /** The message is not complete yet. */
        UNKNOWN,
        /**
         * A host name that Java accepts, no name, or no TLS message at all. Java's TLS implementation handles all of
         * these.
         */
        USUAL,
        /** A host name that Java rejects, such as {@code etcd_1}. */
        ODD
    }

    private static final int HANDSHAKE = 22;
    private static final int CLIENT_HELLO = 1;
    private static final int RECORD_HEAD_BYTES = 5;
    private static final int RECORD_BYTES_MAX = (1 << 14) + 256;
    private static final int MESSAGE_HEAD_BYTES = 4;
    private static final int VERSION_AND_RANDOM_BYTES = 34;
    private static final int SERVER_NAME = 0;
    private static final int HOST_NAME = 0;

    private ServerName() {}

    /** Checks the first bytes of a connection without consuming them. */
    static Kind inspect(ByteBuf in) {
        int start = in.readerIndex();
        if (in.readableBytes() < RECORD_HEAD_BYTES) {
            return in.isReadable() && in.getByte(start) != HANDSHAKE ? Kind.USUAL : Kind.UNKNOWN;
        }
        int length = in.getUnsignedShort(start + 3);
        if (in.getByte(start) != HANDSHAKE || length > RECORD_BYTES_MAX) {
            return Kind.USUAL;
        }
        if (in.readableBytes() < RECORD_HEAD_BYTES + length) {
            return Kind.UNKNOWN;
        }
        try {
            return isOdd(in.slice(start + RECORD_HEAD_BYTES, length)) ? Kind.ODD : Kind.USUAL;
        } catch (IndexOutOfBoundsException e) {
            // The message is malformed, or longer than a record.
            return Kind.USUAL;
        }
    }

    private static boolean isOdd(ByteBuf hello) {
        if (hello.getByte(0) != CLIENT_HELLO) {
            return false;
        }
        hello.skipBytes(MESSAGE_HEAD_BYTES + VERSION_AND_RANDOM_BYTES);
        hello.skipBytes(hello.readUnsignedByte());
        hello.skipBytes(hello.readUnsignedShort());
        hello.skipBytes(hello.readUnsignedByte());
        ByteBuf extensions = hello.readSlice(hello.readUnsignedShort());
        while (extensions.isReadable()) {
            int type = extensions.readUnsignedShort();
            ByteBuf extension = extensions.readSlice(extensions.readUnsignedShort());
            if (type == SERVER_NAME) {
                extension.skipBytes(2);
                return extension.readByte() == HOST_NAME
                        && !isAccepted(ByteBufUtil.getBytes(extension.readSlice(extension.readUnsignedShort())));
            }
        }
        return false;
    }

    private static boolean isAccepted(byte[] name) {
        try {
            return new SNIHostName(name).getType() == HOST_NAME;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
