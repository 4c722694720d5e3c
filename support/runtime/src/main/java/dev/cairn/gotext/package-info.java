/**
 * The notations of Go's library that etcd shows to its users: durations ({@link dev.cairn.gotext.GoDuration}) and
 * quoted strings ({@link dev.cairn.gotext.GoText}). Pure functions that need only the JDK.
 */
@NullMarked
package dev.cairn.gotext;

import org.jspecify.annotations.NullMarked;
