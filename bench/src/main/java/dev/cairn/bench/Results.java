package dev.cairn.bench;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import dev.cairn.bench.work.Figure;
import dev.cairn.bench.work.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The results of one run of the benchmark: one commit, one machine, one plan. Confined to one thread. */
final class Results {
    private static final Gson JSON = new GsonBuilder()
            .serializeSpecialFloatingPointValues()
            .setPrettyPrinting()
            .create();

    /** The figures of one run of each server, by name. */
    record Pair(Map<String, Double> ours, Map<String, Double> etcd) {
        /** {@link Double#NaN} if the run did not measure the figure. */
        double ours(String figure) {
            return ours.getOrDefault(figure, Double.NaN);
        }

        /** {@link Double#NaN} if the run did not measure the figure. */
        double etcd(String figure) {
            return etcd.getOrDefault(figure, Double.NaN);
        }

        double ratio(String figure) {
            return ours(figure) / etcd(figure);
        }
    }

    /** All pairs of one workload. */
    record Measurement(List<Figure> figures, List<Pair> pairs) {
        Measurement() {
            this(new ArrayList<>(), new ArrayList<>());
        }

        Measurement add(Sample ours, Sample etcd) {
            pairs.add(new Pair(named(ours), named(etcd)));
            return this;
        }

        private Map<String, Double> named(Sample sample) {
            Map<String, Double> values = new LinkedHashMap<>();
            sample.values().forEach((figure, value) -> {
                values.put(figure.name(), value);
                if (!figures.contains(figure)) {
                    figures.add(figure);
                }
            });
            return values;
        }
    }

    private final String conditions;
    private final Map<String, Measurement> workloads = new LinkedHashMap<>();
    private final List<String> failed = new ArrayList<>();

    /** @param conditions date, machine, versions and settings */
    Results(String conditions) {
        this.conditions = conditions;
    }

    String conditions() {
        return conditions;
    }

    void put(String workload, Measurement measurement) {
        workloads.put(workload, measurement);
    }

    void fail(String workload) {
        failed.add(workload);
    }

    /** The workloads that have ended with an error. */
    List<String> failed() {
        return List.copyOf(failed);
    }

    /** Empty if there are no results for the workload. */
    Optional<Measurement> of(String workload) {
        return Optional.ofNullable(workloads.get(workload));
    }

    /** Replaces the file atomically: readers see the old or the new content, even if the process is killed. */
    void write(Path file) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(next, JSON.toJson(this));
        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }
}
