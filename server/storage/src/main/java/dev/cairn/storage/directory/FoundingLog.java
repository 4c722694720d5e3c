package dev.cairn.storage.directory;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.raftpb.ConfChange;
import dev.cairn.proto.raftpb.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The first entries in the logs of all founding members of a cluster. Stateless. */
public final class FoundingLog {
    public static final long TERM = 1;

    private FoundingLog() {}

    /**
     * Derives the members of a new cluster from names and peer URLs, in the order of their IDs.
     *
     * @param source "initial" or "discovery", for the error
     */
    public static List<Member> founders(String source, Map<String, List<EtcdUrl>> named, String token)
            throws StartException {
        Set<String> urls = new HashSet<>();
        if (named.values().stream().flatMap(List::stream).anyMatch(url -> !urls.add(url.text()))) {
            throw new StartException(source + " cluster " + InitialCluster.text(named) + " has duplicate url");
        }
        List<Member> members = new ArrayList<>();
        named.forEach((memberName, places) -> {
            List<String> texts = places.stream().map(EtcdUrl::text).toList();
            members.add(new Member(MemberIdentity.memberId(texts, token), texts, false, memberName, List.of()));
        });
        members.sort((x, y) -> Long.compareUnsigned(x.id(), y.id()));
        return List.copyOf(members);
    }

    /** Returns the first entries, which add the founding members. */
    public static List<Entry> entries(List<Member> founders) {
        Entry[] entries = new Entry[founders.size()];
        Arrays.setAll(entries, i -> {
            Member member = founders.get(i);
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
    static long founder(Entry entry) {
        try {
            return entry.type() == EntryType.CONF_CHANGE
                    ? ConfChange.parseFrom(entry.data()).getNodeId()
                    : 0;
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }
}
