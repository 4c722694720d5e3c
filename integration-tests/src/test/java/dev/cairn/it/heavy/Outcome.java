package dev.cairn.it.heavy;

import java.util.List;
import java.util.Map;

/**
 * What a {@link Trial} has found. Immutable.
 *
 * @param limitMib the memory limit of each server
 * @param peaksMib the highest memory of each server, by its name
 * @param failures the clients that have given up, which a failure of etcd can excuse
 * @param faults what nothing excuses: wrong results, hangs, alarms, and servers that end
 */
record Outcome(int limitMib, Map<String, Integer> peaksMib, List<Failure> failures, List<String> faults) {

    /** The first problem of a client, at which it has ended. */
    record Failure(Load.Client client, Kind kind, String report) {
        enum Kind {
            REFUSED,
            LEASE_LOST
        }

        @Override
        public String toString() {
            return report;
        }
    }

    boolean isComplete() {
        return failures.isEmpty() && faults.isEmpty() && serversOverLimit().isEmpty();
    }

    List<String> serversOverLimit() {
        return peaksMib.entrySet().stream()
                .filter(peak -> peak.getValue() > limitMib)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Whether this outcome on etcd excuses a failure on Cairn. It does if the same client has failed in the same way.
     * etcd does not refuse calls for lack of memory, so a refusal is also excused if the client's member or proxy has
     * exceeded the limit. That excuses no lost lease, because renewals always have room.
     */
    boolean excuses(Failure failure) {
        if (failures.stream().anyMatch(own -> own.client().equals(failure.client()) && own.kind() == failure.kind())) {
            return true;
        }
        return failure.kind() == Failure.Kind.REFUSED
                && Servers.namesOn(failure.client().route()).stream().anyMatch(serversOverLimit()::contains);
    }
}
