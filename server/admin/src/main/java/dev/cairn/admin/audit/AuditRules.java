package dev.cairn.admin.audit;

import com.google.protobuf.ByteString;
import dev.cairn.config.AuditSettings;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which calls are recorded. The first rule that matches decides. If none matches, every call except a read is
 * recorded. A call with several ranges is recorded if the rules select any of them. Immutable.
 *
 * <p>A key of the v2 API has three names, and a prefix may match any of them: {@code /a}, the URL's path
 * {@code /v2/keys/a}, and the key in the store, {@code /_cairn/v2/keys/a}.
 */
final class AuditRules {
    private static final ByteString V2_PATH = ByteString.copyFromUtf8("/v2/keys");
    private static final ByteString V2_STORED = ByteString.copyFromUtf8("/_cairn/v2/keys");
    private static final List<KeyRange> ALL_KEYS = List.of(KeyRange.ofPrefix(ByteString.EMPTY));

    private record Rule(
            boolean records,
            AuditSettings.@Nullable Kind kind,
            @Nullable String user,
            @Nullable KeyRange prefix) {
        /**
         * Whether the rule applies to a range, under any of its names. A rule that skips applies only if the range lies
         * entirely within its prefix. A rule that records applies if the range overlaps its prefix. For example, a rule
         * for {@code /a/} can record a deletion of all keys, but cannot skip it.
         */
        boolean covers(List<KeyRange> names) {
            if (prefix == null) {
                return true;
            }
            for (KeyRange range : names) {
                KeyRange common = range.intersect(prefix);
                if (records ? !common.isEmpty() : common.equals(range)) {
                    return true;
                }
            }
            return false;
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

    boolean records(AuditRecord record) {
        return records(record.client(), record.action(), record.revision() > 0);
    }

    /**
     * @param done false if the call has no result. If it revokes a lease, the keys of that lease are then unknown, and
     *     may match any rule.
     */
    boolean records(AuditRecord.Client client, AuditRecord.Action action, boolean done) {
        if (client.via().equals(AuditRecord.Client.CONSOLE) && action.kind() != AuditSettings.Kind.READ) {
            return true;
        }
        if (!enabled || action.keys().isEmpty()) {
            boolean anyKeys = action.endedLease() != 0 && !done;
            return enabled && records(client.user(), action.kind(), anyKeys ? ALL_KEYS : List.of());
        }
        for (AuditRecord.Keys keys : action.keys()) {
            // A get counts as a read, even inside a transaction that writes.
            AuditSettings.Kind kind = keys.operation().equals("get") ? AuditSettings.Kind.READ : action.kind();
            if (records(client.user(), kind, namesOf(keys.range(), client))) {
                return true;
            }
        }
        return false;
    }

    private static List<KeyRange> namesOf(KeyRange range, AuditRecord.Client client) {
        ByteString base = client.via().equals(AuditRecord.Client.V2) ? V2_PATH : V2_STORED;
        ByteString end = range.end();
        if (end == null || !range.start().startsWith(base) || !end.startsWith(base)) {
            return List.of(range);
        }
        ByteString first = range.start().substring(base.size());
        ByteString last = end.substring(base.size());
        return Stream.of(ByteString.EMPTY, V2_PATH, V2_STORED)
                .map(name -> new KeyRange(name.concat(first), name.concat(last)))
                .toList();
    }

    private boolean records(String user, AuditSettings.Kind kind, List<KeyRange> names) {
        for (Rule rule : rules) {
            if ((rule.kind() == null || rule.kind() == kind)
                    && (rule.user() == null || user.equals(rule.user()))
                    && rule.covers(names)) {
                return rule.records();
            }
        }
        return kind != AuditSettings.Kind.READ;
    }
}
