package dev.cairn.bench.work;

import dev.cairn.bench.process.Setting;
import java.io.IOException;
import java.util.List;

/** A workload that both servers have to run. Immutable. */
public interface Workload {
    Heading heading();

    /** The environment in which the servers run. */
    default Setting setting() {
        return Setting.PLAIN;
    }

    /** The approximate duration of one run with one server. */
    double seconds(Plan plan);

    /** The additional duration of the first run with each server, if it fills data that later runs reuse. */
    default double fillSeconds(Plan plan) {
        return 0;
    }

    /** The number of short pairs that take the place of each pair. {@link #seconds} counts all of them. */
    default int windows() {
        return 1;
    }

    /** Starts new servers, or uses those that the run keeps, and stops them afterwards. */
    Sample run(Run run) throws IOException;

    default String name() {
        return heading().name();
    }

    default Group group() {
        return heading().group();
    }

    default List<Target> targets() {
        return heading().targets();
    }
}
