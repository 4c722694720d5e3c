/** What members tell each other about repairs and joins, what they record of them, and the reasons for a refusal. */
@NullMarked
package dev.cairn.supervisor.protocol;

import org.jspecify.annotations.NullMarked;
