package dev.cairn.it.heavy;

import java.util.List;
import java.util.stream.Stream;

/** How a call ends, and at which stage. */
record Case(Ending ending, Stage stage) {
    enum Ending {
        COMPLETED,
        CANCELLED,
        /** The client falls silent, and its deadline passes. The v2 API has no deadlines. */
        TIMED_OUT,
        CUT
    }

    enum Stage {
        MID_REQUEST,
        AFTER_REQUEST,
        MID_RESPONSE
    }

    static List<Case> all() {
        return Stream.of(Stage.values())
                .flatMap(stage -> Stream.of(Ending.values()).map(ending -> new Case(ending, stage)))
                .toList();
    }

    @Override
    public String toString() {
        return ending + " at " + stage;
    }
}
