package dev.cairn.backup.destination;

import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.loops.NanoClock;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * What the destinations of a member need to know of it. All parts are thread-safe.
 *
 * @param edgesTo returns the markers of the member's timelines up to and including the given one, oldest first
 * @param revision returns the newest revision of the member's store
 */
public record DestinationHost(
        LongFunction<List<Marker.Edge>> edgesTo,
        LongSupplier revision,
        SegmentEnds ends,
        ListingLimits limits,
        NanoClock nanos) {}
