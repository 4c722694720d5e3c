package dev.cairn.storage.directory;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.proto.raftpb.ConfChange;
import dev.cairn.proto.raftpb.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.Arrays;
import java.util.List;

/** The first entries in the logs of all initial members of a cluster. Stateless. */
public final class BootstrapLog {
    public static final long TERM = 1;

    private BootstrapLog() {}

    /** Returns the first entries, which add the initial members. */
    public static List<Entry> entries(List<Member> initialMembers) {
        Entry[] entries = new Entry[initialMembers.size()];
        Arrays.setAll(entries, i -> {
            Member member = initialMembers.get(i);
            // Without an ID, because no request waits for it. The encoding must be the same as etcd's, byte for byte.
            ConfChange change = ConfChange.newBuilder()
                    .setType(ConfChangeType.ConfChangeAddNode)
                    .setNodeId(member.id())
                    .setContext(MemberFormat.encode(member))
                    .build();
            return new Entry(TERM, i + 1L, EntryType.CONF_CHANGE, change.toByteString());
        });
        return List.of(entries);
    }

    /** The ID of the member that one of these entries adds; 0 if it is no such entry. */
    static long initialMember(Entry entry) {
        try {
            return entry.type() == EntryType.CONF_CHANGE
                    ? ConfChange.parseFrom(entry.data()).getNodeId()
                    : 0;
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }
}
