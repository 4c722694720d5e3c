package dev.cairn.mvcc.backend;

/**
 * Identifies one table of a backend. Immutable.
 *
 * @param ordinal the position in the table list with which the backend was opened
 * @param name the name of the table in the backend
 */
public record TableRef(int ordinal, String name) {}
