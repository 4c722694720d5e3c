package dev.cairn.transport.http;

/** The body of a request that is answered while the body is still arriving. Confined to the connection's event loop. */
public interface StreamingBody {
    /** Receives the body in parts. */
    interface Reader {
        void part(byte[] part);

        /** The body is complete. */
        void end();
    }

    /** Sets the receiver and passes it the part that has already arrived. Must be called once. */
    void readBy(Reader reader);

    /** Pauses or resumes the body. While it is paused, the client has to wait. */
    void read(boolean more);
}
