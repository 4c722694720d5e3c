package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.process.Tools;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * How long an operator waits for a whole store: for a new member, for {@code snapshot save}, and from that file to a
 * member that serves. A copy of the file shows what the disk alone takes.
 *
 * @param size its rate is that of clients that write during the first two steps; 0 for none
 * @param encrypted whether the values do not compress
 */
record StoreTransfer(Heading heading, KubernetesCluster size, boolean encrypted) implements Workload {
    private static final String NEW_MEMBER = "a new member serves";
    private static final String SAVE = "snapshot save";
    private static final String RESTORE = "restore and start";
    private static final Figure TIME = Figure.of("time", "s");

    /** Both servers send a snapshot only after about 10,000 entries, so small stores are filled by single puts. */
    private static final int PODS_PER_FILL_BATCH = 60_000;

    private static final double PODS_MOVED_PER_SECOND = 3_000;
    private static final double WRITING_SECONDS_MAX = 900;

    private interface Step {
        void run() throws IOException;
    }

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(TIME.in(NEW_MEMBER), 0.5), Target.ratio(TIME.in(SAVE), 1), Target.ratio(TIME.in(RESTORE), 1)
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES_ONE_MEMBER;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + size.under(plan).pods() / PODS_MOVED_PER_SECOND;
    }

    @Override
    public double fillSeconds(Plan plan) {
        return size.under(plan).fillSeconds(2);
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster cluster = size.under(run.plan());
        String batch = "--fill-batch=" + Math.max(1, cluster.pods() / PODS_PER_FILL_BATCH);
        Members members = run.kept(setting(), empty -> cluster.fill(run, empty, batch, "--encrypted=" + encrypted));
        Sample sample = new Sample();
        Server learner = members.addLearner(run.server());
        try {
            whileClientsWrite(run, members, sample, NEW_MEMBER, () -> members.startAndCatchUp(learner));
            sample.add(Figures.ANONYMOUS.in(NEW_MEMBER), learner.usage().anonymousMebibytes());
        } finally {
            members.dismiss(learner);
        }

        Path snapshot = members.file("snapshot");
        List<String> save = new ArrayList<>(members.reach());
        save.addAll(List.of("snapshot", "save", snapshot.toString()));
        whileClientsWrite(run, members, sample, SAVE, () -> Tools.run(run.etcdctl(), save));
        sample.add(Figure.of("size", "MB").in(SAVE), Files.size(snapshot) / 1e6);

        Server restored = members.separate(run.server());
        try {
            sample.add(TIME.in(RESTORE), seconds(() -> {
                restored.restore(run.etcdutl(), snapshot);
                members.startUntilServing(restored);
            }));
            sample.add(Figures.ANONYMOUS.in(RESTORE), restored.usage().anonymousMebibytes());
        } finally {
            members.dismiss(restored);
        }
        Path copy = members.file("copy");
        sample.add(TIME.in("floor, a synced copy of the file"), seconds(() -> copy(snapshot, copy)));
        Files.delete(copy);
        Files.delete(snapshot);
        return sample;
    }

    private void whileClientsWrite(Run run, Members members, Sample sample, String name, Step step) throws IOException {
        if (size.rate() == 0) {
            sample.add(TIME.in(name), seconds(step));
            return;
        }
        String[] options = {"--until-eof", "--list-pause=0", "--encrypted=" + encrypted};
        try (Kubeload load = size.under(run.plan()).load(run, members, WRITING_SECONDS_MAX, options)) {
            load.awaitRunning();
            sample.add(TIME.in(name), seconds(step));
            load.endInput();
            sample.add(Figures.P99.in(name), load.result().get("p99"));
        }
    }

    /** Begins when the disk has written what earlier steps have left. */
    private static double seconds(Step step) throws IOException {
        Tools.run(Path.of("sync"), List.of());
        long began = System.nanoTime();
        step.run();
        return (System.nanoTime() - began) / 1e9;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (FileChannel copy = FileChannel.open(Files.copy(from, to), StandardOpenOption.WRITE)) {
            copy.force(true);
        }
    }
}
