/**
 * Quotas and usage by key prefix.
 *
 * <p>Start with {@link dev.cairn.mvcc.accounting.PrefixQuotas} and {@link dev.cairn.mvcc.accounting.QuotaCheck}, which
 * decides before the first write of a request. {@link dev.cairn.mvcc.accounting.SpaceScan} measures space on request,
 * and {@link dev.cairn.mvcc.accounting.KeySampler} estimates rates.
 *
 * <p><b>Threads.</b> Only the apply loop changes and checks quotas. Any thread may list them, sample keys or run a
 * scan.
 */
@NullMarked
package dev.cairn.mvcc.accounting;

import org.jspecify.annotations.NullMarked;
