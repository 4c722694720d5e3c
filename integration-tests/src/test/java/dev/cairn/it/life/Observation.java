package dev.cairn.it.life;

import static java.lang.Long.parseLong;

import java.util.List;

/**
 * One line of a history: a kind and its fields, separated by spaces. A {@link Write} is {@code ID@REVISION}. Times are
 * nanoseconds of the monotonic clock, which all processes of the node share.
 */
sealed interface Observation {
    /** The writes that this line shows to have taken effect. */
    default List<Write> writes() {
        return List.of();
    }

    /** A linearizable call that has succeeded. */
    sealed interface Call extends Observation {
        long begin();

        long end();

        long revision();
    }

    /** The writes that fill the slots at a revision, in the order of the slots. */
    sealed interface Slots extends Observation {
        long revision();
    }

    record Acknowledged(long begin, long end, Write write) implements Call {
        @Override
        public long revision() {
            return write.revision();
        }

        @Override
        public List<Write> writes() {
            return List.of(write);
        }
    }

    /** A write has failed, and may have taken effect. */
    record Unknown(String id) implements Observation {}

    /** A write has failed, and the client promises that it had no effect. */
    record Refused(String id) implements Observation {}

    /** The client writes no more. */
    record Stopped() implements Observation {}

    record Read(long begin, long end, long revision, List<Write> writes) implements Call, Slots {}

    /** The contents of the client's cache. */
    record View(long revision, List<Write> writes) implements Slots {}

    record WatchBegan(long afterRevision) implements Observation {}

    record Event(Write write) implements Observation {
        @Override
        public List<Write> writes() {
            return List.of(write);
        }
    }

    record WatchEnded(String reason) implements Observation {}

    /** The client has held the lock for at least this time. */
    record LockHold(long begin, long end, long fencingToken) implements Observation {}

    /** The script has run one of its steps. */
    record Step(long begin, long end, String name) implements Observation {}

    /** The script has restored the state at this revision. */
    record Restore(long point) implements Observation {}

    /** The script has found these writes in the store after the clients had stopped. */
    record Stored(List<Write> writes) implements Observation {}

    static Observation parse(String line) {
        String[] words = line.strip().split(" ", -1);
        return switch (words[0]) {
            case "write" -> new Acknowledged(parseLong(words[1]), parseLong(words[2]), Write.parse(words[3]));
            case "unknown" -> new Unknown(words[1]);
            case "refused" -> new Refused(words[1]);
            case "stopped" -> new Stopped();
            case "read" -> new Read(parseLong(words[1]), parseLong(words[2]), parseLong(words[3]), from(4, words));
            case "view" -> new View(parseLong(words[1]), from(2, words));
            case "watch" -> new WatchBegan(parseLong(words[1]));
            case "event" -> new Event(Write.parse(words[1]));
            case "ended" -> new WatchEnded(words[1]);
            case "hold" -> new LockHold(parseLong(words[1]), parseLong(words[2]), parseLong(words[3]));
            case "step" -> new Step(parseLong(words[1]), parseLong(words[2]), words[3]);
            case "restore" -> new Restore(parseLong(words[1]));
            case "stored" -> new Stored(from(1, words));
            default -> throw new IllegalArgumentException("not a line of a history: " + line);
        };
    }

    private static List<Write> from(int first, String[] words) {
        return List.of(words).stream().skip(first).map(Write::parse).toList();
    }
}
