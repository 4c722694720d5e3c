/**
 * The data directory of a member: its parts, its lock, and reading the log at start. Also the directories of stopped
 * members, which tools restore, export or read.
 */
@NullMarked
package dev.cairn.storage.directory;

import org.jspecify.annotations.NullMarked;
