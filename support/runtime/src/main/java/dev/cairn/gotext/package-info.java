/**
 * The notations of Go's library that etcd shows to its users: durations ({@link dev.cairn.gotext.GoDuration}), quoted
 * strings ({@link dev.cairn.gotext.GoText}), addresses ({@link dev.cairn.gotext.HostPort}) and errors
 * ({@link dev.cairn.gotext.GoErrors}). Pure functions that need only the JDK.
 */
@NullMarked
package dev.cairn.gotext;

import org.jspecify.annotations.NullMarked;
