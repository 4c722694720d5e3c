/**
 * One member without sockets and threads, built from the parts in the packages below.
 *
 * <p>Read first: {@link dev.cairn.member.MemberCore} (the parts and their duties), {@link
 * dev.cairn.member.MemberEnvironment} (what it takes from outside), {@link dev.cairn.member.RecoveredState} (what it
 * starts with).
 *
 * <p>Thread rule: one thread builds the parts before any loop runs. Nothing here starts a thread or opens a socket, so
 * the simulation runs the same code as a server. It knows neither administration nor backups.
 */
@NullMarked
package dev.cairn.member;

import org.jspecify.annotations.NullMarked;
