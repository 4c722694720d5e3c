/** What Cairn reads from the entries of the log, and adds to them: their kinds, its own fields, and their texts. */
@NullMarked
package dev.cairn.member.entry;

import org.jspecify.annotations.NullMarked;
