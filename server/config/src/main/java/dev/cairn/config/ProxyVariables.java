package dev.cairn.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The variables that make etcd connect through a proxy. Cairn always connects directly, and says so where that differs.
 * Stateless.
 */
public final class ProxyVariables {
    private static final List<String> NAMES = List.of("HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy");

    /** Addresses for which etcd uses no proxy either. */
    private static final Pattern LOCAL =
            Pattern.compile("unixs?:.*|(https?://)?(localhost|127(\\.\\d+){3}|\\[::1])(:\\d+)?/?");

    private ProxyVariables() {}

    /** The warning for a member. Its own peer URLs tell whether its peers may be on other machines. */
    static Optional<ConfigNotice> ofMember(Map<String, String> environment, ServerConfig config) {
        boolean discovers =
                config.discovery().isPresent() || config.discoveryUrl().isPresent();
        boolean local = areLocal(EtcdUrl.texts(config.listenPeerUrls()))
                && areLocal(EtcdUrl.texts(config.initialAdvertisePeerUrls()));
        return local && !discovers ? Optional.empty() : notice(environment);
    }

    /** The warning for a program that connects to these endpoints. */
    public static Optional<ConfigNotice> ofClient(Map<String, String> environment, List<String> endpoints) {
        return areLocal(endpoints) ? Optional.empty() : notice(environment);
    }

    private static boolean areLocal(List<String> addresses) {
        return addresses.stream().allMatch(LOCAL.asMatchPredicate());
    }

    /** Without the values, which may contain passwords. */
    private static Optional<ConfigNotice> notice(Map<String, String> environment) {
        List<String> set = NAMES.stream()
                .filter(name -> !environment.getOrDefault(name, "").isEmpty())
                .toList();
        String exempt = environment.getOrDefault("NO_PROXY", environment.getOrDefault("no_proxy", ""));
        if (set.isEmpty() || exempt.equals("*")) {
            return Optional.empty();
        }
        return Optional.of(
                ConfigNotice.warn("proxy variables have no effect; connections are made directly", "variables", set));
    }
}
