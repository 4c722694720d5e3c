package dev.cairn.serving;

/** The memory of one buffer or object of a connection, which cannot wait. Confined to the connection's event loop. */
public final class Holding {
    enum Kind {
        /** The client should complete it soon. */
        ARRIVING,
        /** The client has sent it before the server could tell it to wait. */
        BUFFERED,
        OTHER
    }

    private final ConnectionMemory connection;
    private final FairShares.Share share;
    private Kind kind;
    private long bytes;

    Holding(ConnectionMemory connection, FairShares.Share share, Kind kind) {
        this.connection = connection;
        this.share = share;
        this.kind = kind;
    }

    public long bytes() {
        return bytes;
    }

    /** Counts this many bytes from now on. Returns false, and changes nothing, if the request must be refused. */
    public boolean tryResize(long newBytes) {
        if (newBytes <= bytes) {
            resize(newBytes);
        } else if (share.tryTake(newBytes - bytes, 0)
                || (kind == Kind.BUFFERED && connection.tryOverdraw(newBytes - bytes))) {
            resized(newBytes);
        } else {
            connection.report(OverloadListener.Loss.REQUEST);
            return false;
        }
        return true;
    }

    /** For bytes that cannot be refused. If there is no room, this connection or another one is closed. */
    public void resize(long newBytes) {
        if (newBytes > bytes) {
            share.take(newBytes - bytes);
        } else {
            share.release(bytes - newBytes);
        }
        resized(newBytes);
    }

    public void release() {
        resize(0);
    }

    boolean isArriving() {
        return kind == Kind.ARRIVING;
    }

    /** The client owes nothing more. */
    void arrived() {
        if (isArriving()) {
            kind = Kind.OTHER;
            connection.onArriving(-bytes);
        }
    }

    private void resized(long newBytes) {
        if (isArriving()) {
            connection.onArriving(newBytes - bytes);
        } else if (kind == Kind.BUFFERED) {
            connection.onBuffered(newBytes - bytes);
        }
        bytes = newBytes;
    }
}
