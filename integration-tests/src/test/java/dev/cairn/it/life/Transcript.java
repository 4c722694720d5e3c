package dev.cairn.it.life;

import java.util.List;

/** What one client, or the script, has observed. Each worker's lines are in their order. Immutable. */
record Transcript(String name, List<Observation> observations) {
    static Transcript parse(String name, String text) {
        return new Transcript(name, text.lines().map(Observation::parse).toList());
    }

    <T extends Observation> List<T> all(Class<T> kind) {
        return observations.stream().filter(kind::isInstance).map(kind::cast).toList();
    }
}
