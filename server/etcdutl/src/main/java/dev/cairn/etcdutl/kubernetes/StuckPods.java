package dev.cairn.etcdutl.kubernetes;

import dev.cairn.etcdutl.member.KeptMembers;
import dev.cairn.etcdutl.member.PeerQuestions;
import dev.cairn.supervisor.protocol.Presence;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Lets corrected values reach the pods of a cluster that does not serve. A rolling update replaces one pod and waits
 * for it, but a member needs its peers to become ready. A process also cannot learn a new list. Stateless; blocks.
 *
 * <p>A pod is deleted only if no pod has been ready for {@link #CONFIRMATION}, and if that loses no data:
 *
 * <pre>
 * the pod                                    why nothing is lost
 * awaits its update, and has a claim         its volume stays
 * awaits its update, and has no claim        no pod has ever been ready, so none has served a client
 * waits for the members of another list      it has answered that it has no data
 * </pre>
 */
public final class StuckPods {
    /** Longer than an election. */
    private static final Duration CONFIRMATION = Duration.ofSeconds(10);

    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Duration POLL = Duration.ofSeconds(1);

    private StuckPods() {}

    /** @param members their names are those of the pods */
    public static void restart(String name, KeptMembers members, PrintWriter out)
            throws IOException, InterruptedException {
        KubernetesApi api = new KubernetesApi();
        long startNanos = System.nanoTime();
        try (PeerQuestions peers = PeerQuestions.ofVariables()) {
            while (System.nanoTime() - startNanos < LIMIT.toNanos()) {
                StatefulSet set = api.statefulSet(name);
                List<Pod> pods = new ArrayList<>();
                for (String pod : members.urls().keySet()) {
                    api.pod(pod).ifPresent(pods::add);
                }
                if (pods.stream().anyMatch(Pod::isReady)) {
                    return;
                }
                if (set.isObserved() && System.nanoTime() - startNanos >= CONFIRMATION.toNanos()) {
                    List<Pod> stuck = select(set, pods, pod -> hasOtherList(pod, members, peers));
                    if (deleteAll(api, stuck, out)) {
                        return;
                    }
                }
                TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
            }
        }
        throw new IOException("the StatefulSet or its pods kept changing; it is safe to repeat the command");
    }

    /** The pods to delete, given that none is ready. */
    static List<Pod> select(StatefulSet set, List<Pod> pods, Predicate<Pod> hasOtherList) {
        boolean keepsData = set.isPersistent() || pods.stream().noneMatch(Pod::mayHaveBeenReady);
        return pods.stream()
                .filter(pod -> !pod.isTerminating())
                .filter(pod -> (keepsData && set.awaitsUpdateOf(pod)) || hasOtherList.test(pod))
                .toList();
    }

    private static boolean hasOtherList(Pod pod, KeptMembers members, PeerQuestions peers) {
        return members.urls().getOrDefault(pod.metadata().name(), List.of()).stream()
                .flatMap(url -> peers.ask(url.text()).stream())
                .anyMatch(peer -> !peer.hasData() && !listOf(peer).equals(Set.copyOf(members.peerUrls())));
    }

    private static Set<String> listOf(Presence peer) {
        return peer.members().stream()
                .flatMap(member -> member.peerUrls().stream())
                .collect(Collectors.toSet());
    }

    private static boolean deleteAll(KubernetesApi api, List<Pod> stuck, PrintWriter out) throws IOException {
        boolean all = true;
        for (Pod pod : stuck) {
            if (api.delete(pod)) {
                out.println("Deleted pod " + pod.metadata().name() + ", which is outdated, because no pod is ready.");
            } else {
                all = false;
            }
        }
        return all;
    }
}
