/**
 * Reports the space and the request rates of key prefixes. Start with {@link dev.cairn.admin.accounting.UsageReport}.
 * Space is counted by scanning the store on request, so writes need not maintain counters. Quotas are enforced in the
 * store. {@link dev.cairn.admin.accounting.KeyExplorer} lists and searches keys for the console.
 */
@NullMarked
package dev.cairn.admin.accounting;

import org.jspecify.annotations.NullMarked;
