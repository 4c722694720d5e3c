package dev.cairn.backup.archive;

/**
 * The header of a segment. Immutable.
 *
 * @param cluster the cluster that was archived
 * @param member the member that wrote the segment
 * @param timeline the timeline in which the segment was written
 * @param after all rows are after this revision
 * @param created milliseconds since 1970, by the member's clock
 */
public record SegmentHeader(long cluster, long member, long timeline, long after, long created) {}
