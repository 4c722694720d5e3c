package dev.cairn.peers;

import com.google.protobuf.ByteString;

/** Decides with which members the transport exchanges messages. Called on event loops, so no method may block. */
public interface Admission {
    enum Verdict {
        ADMITTED,
        OTHER_CLUSTER,
        /** The caller must be told that it was removed. */
        REMOVED,
        /** The data of the two members does not belong together. */
        EXCLUDED,
        /** The local member must stop. */
        STANDS_DOWN
    }

    /** What the local member presents now. */
    Claims claims();

    /** Asked for each request, before any of its messages is processed. */
    Verdict judgeRequest(Introduction caller);

    /**
     * Asked for each response to the request for a stream, before any of its messages is processed.
     *
     * @param peer the member that was called at this URL
     * @param isAccepted whether the response opens the stream
     */
    Verdict judgeResponse(long peer, String url, boolean isAccepted, Introduction callee);

    /** The transport serves a request of this peer, which it knows as a member. */
    void serves(long peer, Introduction caller);

    /** Takes a newer {@link Claims#report} of an admitted member, from {@link PeerTransport#sendReport}. */
    void receiveReport(ByteString report);
}
