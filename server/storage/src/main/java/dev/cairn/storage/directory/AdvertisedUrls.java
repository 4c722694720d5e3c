package dev.cairn.storage.directory;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Checks that an initial member advertises the peer URLs that it has in the initial cluster. Stateless; a comparison
 * may block.
 */
public final class AdvertisedUrls {
    private AdvertisedUrls() {}

    /** Returns etcd's error message; empty when both lists lead to the same addresses. */
    public static Optional<String> error(
            String name, List<EtcdUrl> configured, List<EtcdUrl> advertised, PeerUrlComparison comparison)
            throws InterruptedException {
        List<String> there = texts(configured);
        List<String> told = texts(advertised);
        Optional<String> difference = comparison.difference(told, there);
        if (difference.isEmpty()) {
            return difference;
        }
        String reason = " (" + difference.get() + ")";
        List<String> untold = without(there, told);
        if (!untold.isEmpty()) {
            return Optional.of("--initial-cluster has " + named(name, untold)
                    + " but missing from --initial-advertise-peer-urls=" + String.join(",", told) + reason
                    + InitialCluster.hintOfSharedNames(Map.of(name, configured)));
        }
        // Like etcd, both messages show the advertised URLs where one would expect those of the initial cluster. Tools
        // match these texts.
        List<String> absent = without(told, there);
        if (!absent.isEmpty()) {
            return Optional.of("--initial-advertise-peer-urls has " + String.join(",", absent)
                    + " but missing from --initial-cluster=" + named(name, told));
        }
        return Optional.of("failed to resolve " + String.join(",", told) + " to match --initial-cluster="
                + named(name, told) + reason);
    }

    private static List<String> texts(List<EtcdUrl> urls) {
        return urls.stream().map(EtcdUrl::text).sorted().toList();
    }

    private static List<String> without(List<String> all, List<String> some) {
        List<String> left = new ArrayList<>(all);
        left.removeAll(some);
        return left;
    }

    private static String named(String name, List<String> urls) {
        return urls.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
    }
}
