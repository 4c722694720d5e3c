/**
 * The interfaces through which the client uses a transport. One implementation reaches a member in this JVM, the other
 * the network.
 */
@NullMarked
package dev.cairn.clientcore.port;

import org.jspecify.annotations.NullMarked;
