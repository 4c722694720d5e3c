/** Plugs into the application's own gRPC, if it has one. Not part of the Java API. */
@NullMarked
package dev.cairn.junit5.resolver;

import org.jspecify.annotations.NullMarked;
