package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * The rates of Kubernetes' load, in updates a second. They follow from what etcd sustains on this machine, because at a
 * fixed rate the latencies of a slow machine would measure the queue of an overloaded server. Immutable.
 *
 * @param sustained the highest rate at which etcd answers 99 % of the updates within 100 ms
 */
public record Rates(int sustained) {
    /** The names of the phases that run at these rates. */
    static final String FIFTH = "a fifth";

    static final String HALF = "a half";

    private static final int STEPS = 4;

    /** A step of this length contains two lists of all pods and a compaction. */
    private static final double STEP_SECONDS = 15;

    private static final double WARM_UP_SECONDS = 10;

    /** Gives the same rates to all workloads and both servers. */
    public interface Source {
        /** The first call may run etcd, so no other server may be under load then. */
        Rates get() throws IOException;
    }

    /** @param etcd runs the real etcd */
    public static Rates search(Run etcd) throws IOException {
        KubernetesCluster cluster = KubernetesCluster.headline(etcd.plan());
        int share = etcd.plan().share();
        try (Members members = etcd.start(Setting.KUBERNETES)) {
            cluster.fill(etcd, members);
            Phase search = cluster.measure(
                    etcd,
                    members,
                    STEP_SECONDS / share,
                    "--search-steps=" + STEPS,
                    Kubeload.seconds("--warm-up", WARM_UP_SECONDS / share));
            int highest = (int) search.clients().get("highest");
            if (highest == 0) {
                throw new IOException("etcd sustains no rate on this machine; leave it idle, or set --etcd-rate");
            }
            return new Rates(highest);
        }
    }

    int fifth() {
        return Math.max(1, sustained / 5);
    }

    int half() {
        return Math.max(1, sustained / 2);
    }
}
