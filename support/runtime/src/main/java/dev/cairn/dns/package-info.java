/**
 * Looks up hosts and services for peer URLs, discovery by DNS and the check of names in certificates. Read first:
 * {@link dev.cairn.dns.Names}; {@link dev.cairn.dns.SystemNames} implements it. All methods block, so
 * never call them on an event loop or on a member's own loops.
 */
@NullMarked
package dev.cairn.dns;

import org.jspecify.annotations.NullMarked;
