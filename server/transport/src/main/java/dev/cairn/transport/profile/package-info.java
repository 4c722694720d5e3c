/**
 * Profiling pages for operators: the equivalents of Go's profiles under {@code /debug/pprof/}.
 *
 * <p>Read first: {@link dev.cairn.transport.profile.ProfileHandlers}. Threading: handlers run on event loops and pass
 * slow work to a separate thread. At most one recording is made at a time.
 */
@NullMarked
package dev.cairn.transport.profile;

import org.jspecify.annotations.NullMarked;
