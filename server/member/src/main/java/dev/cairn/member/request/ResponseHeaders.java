package dev.cairn.member.request;

import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.watch.HeaderSource;
import java.util.function.LongSupplier;

/** Creates the headers of this member's responses. Thread-safe. */
public final class ResponseHeaders implements HeaderSource {
    private final long clusterId;
    private final long memberId;
    private final LongSupplier term;
    private final LongSupplier leader;
    private final LongSupplier revision;

    /**
     * @param term returns the current Raft term of this member
     * @param leader returns the ID of the leader that it knows, or 0
     * @param revision returns the current revision of its store
     */
    public ResponseHeaders(
            long clusterId, long memberId, LongSupplier term, LongSupplier leader, LongSupplier revision) {
        this.clusterId = clusterId;
        this.memberId = memberId;
        this.term = term;
        this.leader = leader;
        this.revision = revision;
    }

    /** A header with the given revision and this member's current term and leader. */
    public ResponseHeader header(long atRevision) {
        return ResponseHeader.newBuilder()
                .setClusterId(clusterId)
                .setMemberId(memberId)
                .setRevision(atRevision)
                .setRaftTerm(term.getAsLong())
                .setLeaderId(leader.getAsLong())
                .build();
    }

    @Override
    public long clusterId() {
        return clusterId;
    }

    @Override
    public long memberId() {
        return memberId;
    }

    @Override
    public long raftTerm() {
        return term.getAsLong();
    }

    @Override
    public long leaderId() {
        return leader.getAsLong();
    }

    /** A header with the store's current revision. */
    public ResponseHeader current() {
        return header(revision.getAsLong());
    }

    /** A header without a revision, for membership calls. */
    public ResponseHeader withoutRevision() {
        return header(0);
    }

    /** Completes the header from an applied request with the data of this member. */
    public ResponseHeader complete(ResponseHeader begun) {
        return header(begun.getRevision() != 0 ? begun.getRevision() : revision.getAsLong());
    }
}
