package dev.cairn.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Parses and formats the members of a cluster with their peer URLs: {@code name=url} pairs separated by commas.
 * Stateless.
 */
public final class InitialCluster {
    /** The default of every flag for peer URLs. */
    public static final String DEFAULT_PEER_URL = "http://localhost:2380";

    /** The default of {@code --initial-cluster}. */
    public static final String DEFAULT = "default=" + DEFAULT_PEER_URL;

    private InitialCluster() {}

    /**
     * The peer URLs of each member. A name that occurs several times has several URLs.
     *
     * @throws ConfigException when a URL is invalid
     */
    public static Map<String, List<EtcdUrl>> parse(String text) throws ConfigException {
        Map<String, String> texts = new LinkedHashMap<>();
        for (String pair : text.split(",", -1)) {
            if (pair.isEmpty()) {
                continue;
            }
            int equals = pair.indexOf('=');
            String member = equals < 0 ? pair : pair.substring(0, equals);
            String url = equals < 0 ? "" : pair.substring(equals + 1);
            texts.merge(member, url, (some, more) -> some + "," + more);
        }
        Map<String, List<EtcdUrl>> members = new LinkedHashMap<>();
        for (Map.Entry<String, String> entry : texts.entrySet()) {
            members.put(entry.getKey(), EtcdUrl.parseList(entry.getValue()));
        }
        return members;
    }

    /**
     * A hint for the case that several members were given one name, which assigns all their URLs to one member. Empty
     * if each name has one URL.
     */
    public static String hintOfSharedNames(Map<String, List<EtcdUrl>> members) {
        String shared = members.entrySet().stream()
                .filter(entry -> entry.getValue().size() > 1)
                .map(entry -> '"' + entry.getKey() + '"')
                .collect(Collectors.joining(", "));
        return shared.isEmpty()
                ? ""
                : "; --initial-cluster has multiple URLs for " + shared + ": each member must have its own name";
    }

    /** The members as text, sorted by name and URL. */
    public static String text(Map<String, List<EtcdUrl>> members) {
        return members.entrySet().stream()
                .flatMap(entry -> entry.getValue().stream().map(url -> entry.getKey() + "=" + url.text()))
                .sorted()
                .collect(Collectors.joining(","));
    }
}
