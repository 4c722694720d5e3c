package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The keys of all contexts at one revision. Immutable.
 *
 * @param revision 0 if nothing was read
 */
record ConfigReading(long revision, Map<ConfigContext, List<KeyValue>> keys) {
    static final ConfigReading NONE = new ConfigReading(0, Map.of());

    /** Reads in one transaction, so that the keys of a transaction arrive together. */
    static ConfigReading read(EtcdClient client, List<ConfigContext> contexts, UnaryOperator<Query> form) {
        TxnResult result = client.commit(Txn.of(contexts.stream()
                .map(context -> Op.get(form.apply(context.query())))
                .toArray(Op[]::new)));
        Map<ConfigContext, List<KeyValue>> keys = new HashMap<>();
        for (int i = 0; i < contexts.size(); i++) {
            keys.put(contexts.get(i), result.pages().get(i).keyValues());
        }
        return new ConfigReading(result.revision(), keys);
    }

    List<KeyValue> of(ConfigContext context) {
        return keys.getOrDefault(context, List.of());
    }

    /** The revision of each key. It is the same in a reading without the values. */
    Set<Map.Entry<String, Long>> versions() {
        return keys.values().stream()
                .flatMap(List::stream)
                .map(key -> Map.entry(key.key(), key.modRevision()))
                .collect(Collectors.toSet());
    }
}
