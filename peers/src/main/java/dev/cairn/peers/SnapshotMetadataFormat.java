package dev.cairn.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.SnapshotMetadata;
import java.util.Arrays;
import java.util.List;

/**
 * Encodes and decodes {@code raftpb.SnapshotMetadata} with the generated code, because snapshots are rare. Like etcd,
 * it writes the index, the term and {@code auto_leave} even if they are zero. Stateless.
 */
final class SnapshotMetadataFormat {
    /** A group has few members. The limit prevents malformed input from taking quadratic time. */
    private static final int IDS_MAX = 4096;

    /** This holds four full sets of IDs. It bounds the parser's memory, which needs eight bytes for a packed byte. */
    private static final int BYTES_MAX = 256 << 10;

    private SnapshotMetadataFormat() {}

    static ByteString encode(SnapshotMetadata metadata) {
        ConfState state = metadata.confState();
        return dev.cairn.proto.raftpb.SnapshotMetadata.newBuilder()
                .setConfState(dev.cairn.proto.raftpb.ConfState.newBuilder()
                        .addAllVoters(list(state.voters()))
                        .addAllLearners(list(state.learners()))
                        .addAllVotersOutgoing(list(state.votersOutgoing()))
                        .addAllLearnersNext(list(state.learnersNext()))
                        .setAutoLeave(state.autoLeave()))
                .setIndex(metadata.index())
                .setTerm(metadata.term())
                .build()
                .toByteString();
    }

    static SnapshotMetadata decode(ByteString bytes) throws MalformedMessageException {
        if (bytes.size() > BYTES_MAX) {
            throw new MalformedMessageException("snapshot metadata exceeds " + BYTES_MAX + " bytes");
        }
        try {
            var metadata = dev.cairn.proto.raftpb.SnapshotMetadata.parseFrom(bytes);
            var state = metadata.getConfState();
            return new SnapshotMetadata(
                    new ConfState(
                            set(state.getVotersList()),
                            set(state.getLearnersList()),
                            set(state.getVotersOutgoingList()),
                            set(state.getLearnersNextList()),
                            state.getAutoLeave()),
                    MessageFormat.position(metadata.getIndex()),
                    MessageFormat.position(metadata.getTerm()));
        } catch (InvalidProtocolBufferException e) {
            throw new MalformedMessageException("invalid snapshot metadata: " + e.getMessage());
        }
    }

    private static List<Long> list(IdSet ids) {
        return Arrays.stream(ids.toArray()).boxed().toList();
    }

    private static IdSet set(List<Long> ids) throws MalformedMessageException {
        if (ids.size() > IDS_MAX) {
            throw new MalformedMessageException("more than " + IDS_MAX + " members");
        }
        return IdSet.of(ids.stream().mapToLong(Long::longValue).toArray());
    }
}
