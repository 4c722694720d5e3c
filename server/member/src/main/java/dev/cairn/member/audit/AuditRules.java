package dev.cairn.member.audit;

import dev.cairn.config.AuditSettings;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which calls are recorded. The first rule that matches decides; without one, all kinds but reads are recorded.
 * A call with several ranges is recorded if one of them is. Immutable.
 */
final class AuditRules {
    private record Rule(
            boolean records,
            AuditSettings.@Nullable Kind kind,
            @Nullable String user,
            @Nullable KeyRange prefix) {
        /** A rule skips only ranges within its prefix, but records all that reach into it. */
        boolean covers(@Nullable KeyRange range) {
            if (prefix == null || range == null) {
                return prefix == null;
            }
            KeyRange common = range.intersect(prefix);
            return records ? !common.isEmpty() : common.equals(range);
        }
    }

    private final boolean enabled;
    private final List<Rule> rules = new ArrayList<>();

    AuditRules(AuditSettings settings) {
        enabled = settings.enabled();
        for (AuditSettings.Rule rule : settings.rules()) {
            String user = rule.user();
            String prefix = rule.prefix();
            rules.add(new Rule(
                    rule.records(),
                    rule.kind(),
                    user == null ? null : KeyText.parse(user).toStringUtf8(),
                    prefix == null ? null : KeyRange.ofPrefix(KeyText.parse(prefix))));
        }
    }

    boolean records(AuditRecord.Client client, AuditRecord.Action action) {
        if (client.via().equals(AuditRecord.Client.CONSOLE) && action.kind() != AuditSettings.Kind.READ) {
            return true;
        }
        if (!enabled || action.keys().isEmpty()) {
            return enabled && records(client.user(), action.kind(), null);
        }
        for (AuditRecord.Keys keys : action.keys()) {
            // A read stays one inside a transaction that writes.
            AuditSettings.Kind kind = keys.operation().equals("get") ? AuditSettings.Kind.READ : action.kind();
            if (records(client.user(), kind, keys.range())) {
                return true;
            }
        }
        return false;
    }

    private boolean records(String user, AuditSettings.Kind kind, @Nullable KeyRange range) {
        for (Rule rule : rules) {
            if ((rule.kind() == null || rule.kind() == kind)
                    && (rule.user() == null || user.equals(rule.user()))
                    && rule.covers(range)) {
                return rule.records();
            }
        }
        return kind != AuditSettings.Kind.READ;
    }
}
