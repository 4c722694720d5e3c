/**
 * The interface between the gRPC services and the member: completions, and the ports through which requests enter.
 *
 * <p>Of the server it uses only the clock, so that the services and the member need not know each other.
 */
@NullMarked
package dev.cairn.member.api;

import org.jspecify.annotations.NullMarked;
