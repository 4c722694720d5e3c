/** The files of a repair: {@code repair.json}, the files that are set aside, and the mark for a promotion. */
@NullMarked
package dev.cairn.supervisor.files;

import org.jspecify.annotations.NullMarked;
