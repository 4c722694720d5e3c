/** Connects the client to the services of a member in this JVM. */
@NullMarked
package dev.cairn.localclient;

import org.jspecify.annotations.NullMarked;
