package dev.cairn.http2;

/** An encoded message that knows how much memory it takes. The rest of it is produced while it is sent. */
public interface HeldBytes {
    /** The bytes of the message that are in memory before it is sent. */
    int heldBytes();
}
