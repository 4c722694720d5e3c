package dev.cairn.it.past;

import dev.cairn.it.past.OldCluster.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Draws the life of a cluster from a seed: its bootstrap, a few events under each release, and the upgrades between
 * them. It leaves out the steps that etcd itself is known not to survive.
 */
final class Past {
    private enum Event {
        COMPACT,
        ADD_USER,
        KILL_ONE,
        KILL_ALL,
        ADD_LEARNER,
        ADD_VOTER,
        REMOVE,
        CHANGE_URLS,
        REFUSED_ADDITION,
        FORCE_NEW_CLUSTER,
        RESTORE
    }

    private static final List<Release> ETCD =
            List.of(Release.V34, Release.V35_EARLY, Release.V35, Release.V36, Release.V37);
    private static final int SIZE_MAX = 4;

    private final Random random;
    private final List<Release> releases;
    private final List<String> story = new ArrayList<>();

    Past(Random random) {
        this.random = random;
        // Most faults are those of the old releases, and later ones hide some of them.
        int last = 1 + Math.max(0, random.nextInt(5) - 1);
        releases = new ArrayList<>(ETCD.subList(random.nextBoolean() ? 0 : random.nextInt(last + 1), last + 1));
        // The late 3.5 cleans the database. etcd 3.6 survives without that, and 3.7 does not.
        if (ETCD.get(last) == Release.V36 && random.nextBoolean()) {
            releases.remove(Release.V35);
        }
    }

    Release first() {
        return releases.get(0);
    }

    void live(OldCluster cluster) {
        for (Release release : releases) {
            int snapshotCount = any(List.of(3, 20, OldCluster.NO_SNAPSHOTS));
            story.add(release + " with --snapshot-count=" + snapshotCount);
            cluster.snapshotEvery(snapshotCount);
            if (release == first()) {
                cluster.bootstrap(any(List.of(1, 3, 3)));
            } else {
                cluster.upgrade(release);
            }
            for (int left = 1 + random.nextInt(12 / releases.size() + 1); left > 0; left--) {
                cluster.writes().keys(1 + random.nextInt(8));
                Event event = any(Stream.concat(Stream.of(Event.values()), Stream.of(Event.RESTORE))
                        .filter(each -> isPossible(each, cluster))
                        .toList());
                story.add(event.toString());
                happen(event, cluster);
                cluster.awaitEqualMembers();
            }
        }
        if (random.nextInt(3) == 0) {
            story.add("ALARM");
            cluster.writes().raiseAlarm(OldCluster.id(any(cluster.voters())));
        }
    }

    private boolean isPossible(Event event, OldCluster cluster) {
        int size = cluster.nodes().size();
        boolean hasLearner = cluster.voters().size() < size;
        return switch (event) {
            case ADD_LEARNER -> !hasLearner && size < SIZE_MAX;
            case ADD_VOTER -> hasLearner || size < SIZE_MAX;
            case REMOVE -> cluster.voters().size() > 1;
            case CHANGE_URLS -> cluster.voters().size() > 2;
            // Old releases crash on a learner, or keep it.
            case FORCE_NEW_CLUSTER -> size > 1 && !hasLearner;
            case COMPACT, ADD_USER, KILL_ONE, KILL_ALL, REFUSED_ADDITION, RESTORE -> true;
        };
    }

    private void happen(Event event, OldCluster cluster) {
        Optional<Node> learner =
                cluster.nodes().stream().filter(node -> node.learner).findAny();
        switch (event) {
            case COMPACT -> cluster.writes().compact();
            case ADD_USER -> cluster.writes().user();
            case KILL_ONE -> cluster.killAndRestart(List.of(any(cluster.nodes())));
            case KILL_ALL -> cluster.killAndRestart(cluster.nodes());
            case ADD_LEARNER -> cluster.addLearner();
            case ADD_VOTER -> cluster.promote(learner.orElseGet(cluster::addLearner));
            case REMOVE -> cluster.remove(any(cluster.nodes()));
            case CHANGE_URLS -> cluster.changeUrls(any(cluster.voters()));
            // A second learner is one too many, and a member's URL is taken.
            case REFUSED_ADDITION ->
                cluster.propose(
                        learner.isPresent()
                                ? "http://127.0.0.1:1"
                                : cluster.endpoint().peerUrl(),
                        learner.isPresent());
            case FORCE_NEW_CLUSTER -> cluster.forceNewCluster(any(cluster.voters()));
            case RESTORE -> restore(cluster);
        }
    }

    private void restore(OldCluster cluster) {
        Release server = cluster.release();
        // From 3.6 on, etcd does not start without its members in the database, where the tool of 3.4 puts none.
        Release tool =
                server.isBefore(Release.V36) && random.nextBoolean() ? Release.V34 : any(ETCD.subList(1, ETCD.size()));
        int size = any(List.of(1, 3));
        boolean newToken = random.nextBoolean();
        story.add("by " + tool + " to " + size + (newToken ? " with a new token" : ""));
        cluster.restore(cluster.saveSnapshot(), tool, server, size, newToken);
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** The steps so far. */
    @Override
    public String toString() {
        return String.join(", ", story);
    }
}
