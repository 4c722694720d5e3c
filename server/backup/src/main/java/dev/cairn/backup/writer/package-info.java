/** Which member writes the backups and under which timeline, and what all of its workers share. */
@NullMarked
package dev.cairn.backup.writer;

import org.jspecify.annotations.NullMarked;
