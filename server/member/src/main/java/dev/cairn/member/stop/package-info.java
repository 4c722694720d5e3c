/**
 * Why a member does not start or cannot go on. Read first {@link dev.cairn.member.stop.StopReason}, which gives each
 * failure its runbook.
 */
@NullMarked
package dev.cairn.member.stop;

import org.jspecify.annotations.NullMarked;
