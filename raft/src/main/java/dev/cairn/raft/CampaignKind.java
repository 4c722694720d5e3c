package dev.cairn.raft;

import com.google.protobuf.ByteString;

/** The purpose of a campaign. */
enum CampaignKind {
    /** A pre-vote: finds out whether an election would succeed. */
    PRE_ELECTION,
    /** A normal election. */
    ELECTION,
    /** An election requested by the current leader. Voters ignore the leader lease. */
    TRANSFER;

    /** The context of a vote request that makes voters ignore the lease of the current leader. */
    static final ByteString TRANSFER_CONTEXT = ByteString.copyFromUtf8("CampaignTransfer");
}
