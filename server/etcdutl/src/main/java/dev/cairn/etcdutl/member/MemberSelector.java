package dev.cairn.etcdutl.member;

import dev.cairn.proto.etcdserverpb.Member;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Says which member of a list is meant. A member has no name before its first start. Immutable.
 *
 * @param words names, hexadecimal IDs or peer URLs, of which the member has at least one
 * @param expectedName the name in the member's settings; empty if it is not known
 */
public record MemberSelector(List<String> words, String expectedName) {
    public MemberSelector {
        words = List.copyOf(words);
    }

    /** Selects by one name, ID or peer URL. */
    public static MemberSelector of(String word) {
        return new MemberSelector(List.of(word), "");
    }

    /** @throws IOException if several members fit, or if the settings mix the name and the URL of different ones */
    Optional<Member> find(List<Member> members) throws IOException {
        List<Member> found = members.stream().filter(this::fits).toList();
        if (found.size() > 1) {
            throw new IOException(this + " fits several members; give the ID of one: " + describe(found));
        }
        for (Member member : found) {
            if (!expectedName.isEmpty()
                    && !member.getName().isEmpty()
                    && !member.getName().equals(expectedName)) {
                throw new IOException(this + " belongs to member " + describe(member) + ", but the settings name "
                        + expectedName + "; correct them, or name that member by its ID");
            }
        }
        return found.stream().findFirst();
    }

    Member require(List<Member> members) throws IOException {
        return find(members)
                .orElseThrow(() -> new IOException(this + " is not among the members " + describe(members)));
    }

    private boolean fits(Member member) {
        return words.contains(name(member))
                || words.contains(Long.toHexString(member.getID()))
                || member.getPeerURLsList().stream().anyMatch(words::contains);
    }

    /** The ID takes the place of a missing name. */
    static String name(Member member) {
        return member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName();
    }

    static String describe(Member member) {
        return Long.toHexString(member.getID()) + " (" + (member.getName().isEmpty() ? "" : member.getName() + ", ")
                + String.join(",", member.getPeerURLsList()) + ")";
    }

    static String describe(List<Member> members) {
        return members.stream().map(MemberSelector::describe).collect(Collectors.joining(", "));
    }

    @Override
    public String toString() {
        return String.join(",", words);
    }
}
