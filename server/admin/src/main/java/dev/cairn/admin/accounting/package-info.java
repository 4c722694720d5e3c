/**
 * What each prefix takes and does. Start with {@link dev.cairn.admin.accounting.UsageReport}. Space is counted from
 * the store on request, so writes keep no counters for it. Quotas are enforced in the store.
 * {@link dev.cairn.admin.accounting.KeyExplorer} lists and searches keys for the console.
 */
@NullMarked
package dev.cairn.admin.accounting;

import org.jspecify.annotations.NullMarked;
