package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/** One step of a rolling restart: a follower starts again beside warm peers, and gets all updates once it serves. */
record RestartedMember(Heading heading) implements Workload {
    private static final int UPDATES_PER_SECOND = 100;
    private static final double WARM_UP_SECONDS = 30;
    private static final double SECONDS = 15;

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + SECONDS / plan.share();
    }

    @Override
    public double fillSeconds(Plan plan) {
        return KubernetesCluster.headline(plan).fillSeconds(setting().members()) + WARM_UP_SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster size = KubernetesCluster.headline(run.plan());
        int share = run.plan().share();
        Members members = run.kept(setting(), started -> {
            size.fill(run, started);
            size.measure(run, started, WARM_UP_SECONDS / share);
        });
        Server follower = members.all().get(members.first().equals(members.leader()) ? 1 : 0);
        follower.stop();
        follower.start();
        Phase first = size.at(UPDATES_PER_SECOND)
                .measure(run, members, SECONDS / share, "--endpoints=https://" + follower.target(), "--list-pause=0");
        return new Sample()
                .add(Figures.P50, first.clients().get("p50"))
                .add(Figures.P99, first.clients().get("p99"));
    }
}
