package dev.cairn.mvcc.accounting;

import dev.cairn.mvcc.view.StoreState;

/**
 * What a store counts by key while it serves requests. Each part has its own thread rule.
 *
 * @param reads the first keys of the ranges that were read lately
 * @param writes the keys that were put or deleted lately
 */
public record Accounting(PrefixQuotas quotas, KeySampler reads, KeySampler writes) {
    public static Accounting of(StoreState state) {
        return new Accounting(new PrefixQuotas(state), new KeySampler(), new KeySampler());
    }
}
