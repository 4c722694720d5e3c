package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.MemberOverview.State;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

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
                        .setState(isOnlyCutOff(row, rows) ? State.UNKNOWN : stateOf(row, committed))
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

    /** Whether the member responds to the asker or to another member. */
    boolean runs(MemberOverview member) {
        return responds(member) || isOnlyCutOff(member, members);
    }

    /** Whether the asker cannot reach the member, although another member can. */
    private boolean isOnlyCutOff(MemberOverview member, List<MemberOverview> rows) {
        List<PeerLink> toIt = new ArrayList<>();
        boolean broken = false;
        for (MemberOverview row : rows) {
            for (PeerLink link : vitals(row).getLinksList()) {
                if (link.getMember() == member.getId()) {
                    toIt.add(link);
                    broken |= row.getId() == asker && isBroken(link);
                }
            }
        }
        return !responds(member) && broken && toIt.stream().anyMatch(link -> link.getReached() && link.getActive());
    }

    static boolean responds(MemberOverview member) {
        return !member.getVersion().isEmpty();
    }

    /**
     * The leader that is reported for the highest term; 0 if there is none. Followers keep naming a dead leader until
     * their election timeout. So the name is discarded if that member does not respond and no majority does either. It
     * is kept if the leader's report merely timed out, or if it could not be asked because of DNS or a
     * certificate.
     */
    private static long leaderOf(List<MemberOverview> rows) {
        long named = rows.stream()
                .map(ClusterReports::vitals)
                .filter(vitals -> vitals.getLeader() != 0)
                .max(Comparator.comparingLong(Vitals::getTerm))
                .map(Vitals::getLeader)
                .orElse(0L);
        boolean silent = rows.stream()
                .anyMatch(row -> row.getId() == named
                        && !responds(row)
                        && !row.getTimedOut()
                        && row.getObstacle() != Obstacle.CERTIFICATE);
        boolean unresolved = rows.stream()
                .flatMap(row -> vitals(row).getLookupsList().stream())
                .anyMatch(lookup -> lookup.getMember() == named);
        return silent && !unresolved && !hasQuorum(rows) ? 0 : named;
    }

    private static boolean hasQuorum(List<MemberOverview> rows) {
        List<MemberOverview> voters =
                rows.stream().filter(row -> !row.getLearner()).toList();
        return voters.stream().filter(ClusterReports::responds).count() > voters.size() / 2;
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

    /** Whether a majority of the voters responds. */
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

    String askerName() {
        return name(asker);
    }
}
