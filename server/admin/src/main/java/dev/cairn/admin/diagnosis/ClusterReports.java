package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.MemberOverview.State;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The reports of all members at one moment, and what several rules conclude from them. Immutable. */
final class ClusterReports {
    private final long asker;
    private final long leader;
    private final List<MemberOverview> members;

    /** @param asker the member that has collected the reports */
    ClusterReports(long asker, List<MemberOverview> rows) {
        this.asker = asker;
        leader = leaderOf(rows);
        long committed = rows.stream()
                .mapToLong(row -> vitals(row).getEarlierCommittedIndex())
                .max()
                .orElse(0);
        members = rows.stream()
                .map(row -> row.toBuilder()
                        .setState(
                                !row.getRepairing() && isOnlyHeard(row, rows) ? State.UNKNOWN : stateOf(row, committed))
                        .setInstance(vitals(row).getInstance())
                        .build())
                .sorted(Comparator.comparing(Texts::name))
                .toList();
    }

    /** The vitals of a member; all zeros if it has reported none. */
    static Vitals vitals(MemberOverview member) {
        return member.getReport().getVitals();
    }

    /** The member's window of this length; all zeros if it has reported none. */
    static Window window(MemberOverview member, int seconds) {
        return vitals(member).getWindowsList().stream()
                .filter(window -> window.getSeconds() == seconds)
                .findAny()
                .orElse(Window.getDefaultInstance());
    }

    /**
     * Whether the member's longest window no longer includes its first minute, in which it catches up and the JVM
     * compiles its code.
     */
    static boolean hasWarmedUp(MemberOverview member) {
        return vitals(member).getUptimeMillis() >= 1000L * (Windows.LONG_SECONDS + Windows.MINUTE_SECONDS);
    }

    /**
     * Whether a link is broken. A probe that merely timed out does not count while Raft's messages still get through.
     */
    static boolean isBroken(PeerLink link) {
        return !link.getReached() && (link.getRefused() || !link.getActive());
    }

    /** Whether the member responds to the asker, or any member hears from it. */
    boolean runs(MemberOverview member) {
        return runs(member, members);
    }

    private boolean runs(MemberOverview member, List<MemberOverview> rows) {
        return responds(member) || isOnlyHeard(member, rows);
    }

    /**
     * Whether the member sends no report, although a member that reports is in contact with it. Open connections
     * outlast much that prevents new ones. Those of a frozen process stay active for some seconds too, so a member
     * whose report has timed out counts only if it responds to another member while the asker's link is broken.
     */
    private boolean isOnlyHeard(MemberOverview member, List<MemberOverview> rows) {
        if (responds(member)) {
            return false;
        }
        if (!member.getTimedOut()) {
            return linksTo(member, rows.stream()).anyMatch(link -> link.getActive() || link.getMoved());
        }
        return linksTo(member, rows.stream().filter(row -> row.getId() == asker))
                        .anyMatch(ClusterReports::isBroken)
                && linksTo(member, rows.stream()).anyMatch(link -> link.getReached() && link.getActive());
    }

    /** The links of all members to this one. */
    Stream<PeerLink> linksTo(MemberOverview member) {
        return linksTo(member, members.stream());
    }

    private static Stream<PeerLink> linksTo(MemberOverview member, Stream<MemberOverview> from) {
        return from.flatMap(row -> vitals(row).getLinksList().stream())
                .filter(link -> link.getMember() == member.getId());
    }

    static boolean responds(MemberOverview member) {
        return !member.getVersion().isEmpty();
    }

    /**
     * The leader that is reported for the highest term; 0 if there is none. Followers keep naming a dead leader until
     * their election timeout. So the name is discarded if neither that member nor a majority {@link #runs}. It is kept
     * if the leader's report merely timed out, or if it could not be asked because of DNS or a certificate.
     */
    private long leaderOf(List<MemberOverview> rows) {
        long named = rows.stream()
                .map(ClusterReports::vitals)
                .filter(vitals -> vitals.getLeader() != 0)
                .max(Comparator.comparingLong(Vitals::getTerm))
                .map(Vitals::getLeader)
                .orElse(0L);
        boolean silent = rows.stream()
                .anyMatch(row -> row.getId() == named
                        && !runs(row, rows)
                        && !row.getTimedOut()
                        && row.getObstacle() != Obstacle.CERTIFICATE);
        boolean unresolved = rows.stream()
                .flatMap(row -> vitals(row).getLookupsList().stream())
                .anyMatch(lookup -> lookup.getMember() == named);
        return silent && !unresolved && !hasQuorum(rows) ? 0 : named;
    }

    private boolean hasQuorum(List<MemberOverview> rows) {
        List<MemberOverview> voters =
                rows.stream().filter(row -> !row.getLearner()).toList();
        return voters.stream().filter(voter -> runs(voter, rows)).count() > voters.size() / 2;
    }

    private static State stateOf(MemberOverview row, long committed) {
        Vitals vitals = vitals(row);
        if (row.getRepairing()) {
            return State.REPAIRING;
        }
        if (row.getObstacle() != Obstacle.NONE) {
            return State.UNKNOWN;
        }
        if (!responds(row)) {
            return row.getUnstarted() ? State.UNSTARTED : row.getTimedOut() ? State.STUCK : State.DOWN;
        }
        if (!vitals.getStall().isEmpty()) {
            return State.STUCK;
        }
        if (row.getReport().hasVitals() && vitals.getLeader() == 0) {
            return State.NO_LEADER;
        }
        if (row.hasReport() && row.getReport().getAppliedIndex() < committed) {
            return State.BEHIND;
        }
        return row.getReport().hasVitals() ? State.HEALTHY : State.UNKNOWN;
    }

    /** The ID of the leader; 0 if there is none. */
    long leader() {
        return leader;
    }

    /** Whether a majority of the voters runs. */
    boolean hasQuorum() {
        return hasQuorum(members);
    }

    /** All members with their states, sorted by name. */
    List<MemberOverview> members() {
        return members;
    }

    List<MemberOverview> membersThat(Predicate<MemberOverview> condition) {
        return members.stream().filter(condition).toList();
    }

    /**
     * The member that has applied the most entries, among those that report vitals. It has the newest alarms and
     * revisions.
     */
    MemberOverview newest() {
        return members.stream()
                .filter(member -> member.getReport().hasVitals())
                .max(Comparator.comparingLong(member -> member.getReport().getAppliedIndex()))
                .orElse(MemberOverview.getDefaultInstance());
    }

    long highest(ToLongFunction<Vitals> figure) {
        return members.stream()
                .map(ClusterReports::vitals)
                .mapToLong(figure)
                .max()
                .orElse(0);
    }

    /** Empty if no member has this ID. */
    Optional<MemberOverview> member(long id) {
        return members.stream().filter(member -> member.getId() == id).findAny();
    }

    String name(long id) {
        return Texts.name(id, member(id).map(MemberOverview::getName).orElse(""));
    }

    MemberOverview asker() {
        return member(asker).orElse(MemberOverview.getDefaultInstance());
    }

    String askerName() {
        return name(asker);
    }
}
