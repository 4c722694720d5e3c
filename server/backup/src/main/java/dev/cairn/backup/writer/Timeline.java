package dev.cairn.backup.writer;

import dev.cairn.backup.archive.Position;

/**
 * A Raft term in which backups were written. Immutable.
 *
 * @param id a random number other than 0. It distinguishes this term from a clone's term with the same number.
 * @param end the last position that is known to belong to the term
 */
public record Timeline(long term, long id, Position end) {}
