/**
 * How the gRPC services ask the member, and how it answers: completions, and the interfaces through which requests
 * enter. So the services and the loops need not know each other.
 */
@NullMarked
package dev.cairn.member.request;

import org.jspecify.annotations.NullMarked;
