package dev.cairn.admin.diagnosis;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.proto.cairnpb.WrongAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Compares the URLs that a member advertises with those that it listens on. It resolves no name. Stateless. */
public final class Addresses {
    private static final Pattern LOCAL_ONLY = Pattern.compile("(\\w+://)?(localhost|127\\.[\\d.]+|\\[::1]):.*");
    private static final Pattern WILDCARD = Pattern.compile("(\\w+://)?(0\\.0\\.0\\.0|\\[::]|):\\d+");

    private Addresses() {}

    /** Whether the URL or endpoint leads to the machine of whoever dials it. */
    static boolean isLocalOnly(String url) {
        return LOCAL_ONLY.matcher(url).matches() || WILDCARD.matcher(url).matches();
    }

    /** Returns an entry for each advertised URL that no listener serves. */
    public static List<WrongAddress> mismatches(boolean ofPeers, List<String> advertised, List<EtcdUrl> listened) {
        List<WrongAddress> found = new ArrayList<>();
        for (String text : listened.isEmpty() ? List.<String>of() : advertised) {
            EtcdUrl url = parseOrNull(text);
            if (url == null || url.unixSocket() || url.port() == 0) {
                continue;
            }
            List<EtcdUrl> onPort = listened.stream()
                    .filter(listener -> listener.port() == url.port() || listener.port() == 0)
                    .toList();
            boolean serves = onPort.stream()
                    .anyMatch(listener -> listener.tls() == url.tls()
                            && (isLocalOnly(text)
                                    || !LOCAL_ONLY.matcher(listener.text()).matches()));
            if (!serves) {
                // If nothing listens on the advertised port, the URL may still work through a port mapping. So the
                // mismatch is certain only for a local address, or if the port has a listener that does not fit.
                found.add(WrongAddress.newBuilder()
                        .setOfPeers(ofPeers)
                        .setCertain(!onPort.isEmpty() || isLocalOnly(text))
                        .setDetail("it advertises " + text + ", but listens on "
                                + String.join(",", EtcdUrl.texts(listened)))
                        .build());
            }
        }
        return found;
    }

    private static @Nullable EtcdUrl parseOrNull(String text) {
        try {
            return EtcdUrl.parse(text);
        } catch (ConfigException e) {
            // The log of an etcd cluster may contain unusable URLs.
            return null;
        }
    }
}
