package dev.cairn.backup.archive;

import static dev.cairn.backup.archive.BackupDirectory.hex;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A fact about timelines, stored as the name of an empty file among the segments. Members can therefore learn it by
 * listing a bucket, and need no permission to read objects. Immutable.
 */
public sealed interface Marker {
    /** The file name. */
    String name();

    /**
     * The timeline descends from the parent, and shares the parent's history up to {@code end}.
     *
     * @param parent 0 if no ancestor is known
     */
    record Edge(long timeline, long parent, Position end) implements Marker {
        private static final Pattern NAME =
                Pattern.compile("timeline-([0-9a-f]{16})-([0-9a-f]{16})-(\\d{1,19})-(\\d{1,19})");

        @Override
        public String name() {
            return "timeline-" + hex(timeline) + '-' + hex(parent) + '-' + end.index() + '-' + end.revision();
        }
    }

    /**
     * The cluster that writes {@code timeline} was still running after {@code other} had begun, so {@code other}
     * belongs to a clone. If the two IDs are equal, two copies of a running process have written that timeline.
     */
    record Conflict(long timeline, long other) implements Marker {
        private static final Pattern NAME = Pattern.compile("conflict-([0-9a-f]{16})-([0-9a-f]{16})");

        @Override
        public String name() {
            return "conflict-" + hex(timeline) + '-' + hex(other);
        }
    }

    /** The operator has abandoned the branch that ends with this timeline, by choosing another branch. */
    record Abandoned(long timeline) implements Marker {
        private static final Pattern NAME = Pattern.compile("abandoned-([0-9a-f]{16})");

        @Override
        public String name() {
            return "abandoned-" + hex(timeline);
        }
    }

    /** Parses a file name. Returns null if it is not the name of a marker. */
    static @Nullable Marker parse(String name) {
        Matcher edge = Edge.NAME.matcher(name);
        if (edge.matches()) {
            Position end = new Position(Long.parseUnsignedLong(edge.group(3)), Long.parseUnsignedLong(edge.group(4)));
            return end.index() < 0 || end.revision() < 0 ? null : new Edge(id(edge, 1), id(edge, 2), end);
        }
        Matcher conflict = Conflict.NAME.matcher(name);
        if (conflict.matches()) {
            return new Conflict(id(conflict, 1), id(conflict, 2));
        }
        Matcher abandoned = Abandoned.NAME.matcher(name);
        return abandoned.matches() ? new Abandoned(id(abandoned, 1)) : null;
    }

    private static long id(Matcher name, int group) {
        return Long.parseUnsignedLong(name.group(group), 16);
    }
}
