package dev.cairn.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Refuses TLS options that would protect nothing, such as {@code --client-cert-auth} for a port without TLS. etcd
 * ignores them, and serves everybody. A URL without TLS beside one with TLS is a choice, and is allowed. Confined to
 * one call.
 */
final class TlsProtections {
    /**
     * The options of one port.
     *
     * @param limits the options that narrow down the certificates of the CA
     */
    private record Port(
            Option<List<EtcdUrl>> urls,
            Option<String> certificate,
            Option<String> key,
            Option<Boolean> autoTls,
            Option<String> authority,
            Option<Boolean> certAuth,
            List<Option<?>> limits) {}

    private static final Port CLIENTS = new Port(
            Options.LISTEN_CLIENT_URLS,
            Options.CERT_FILE,
            Options.KEY_FILE,
            Options.AUTO_TLS,
            Options.TRUSTED_CA_FILE,
            Options.CLIENT_CERT_AUTH,
            List.of(Options.CLIENT_CRL_FILE, Options.CLIENT_CERT_ALLOWED_CN, Options.CLIENT_CERT_ALLOWED_HOSTNAME));

    private static final Port PEERS = new Port(
            Options.LISTEN_PEER_URLS,
            Options.PEER_CERT_FILE,
            Options.PEER_KEY_FILE,
            Options.PEER_AUTO_TLS,
            Options.PEER_TRUSTED_CA_FILE,
            Options.PEER_CLIENT_CERT_AUTH,
            List.of(Options.PEER_CRL_FILE, Options.PEER_CERT_ALLOWED_CN, Options.PEER_CERT_ALLOWED_HOSTNAME));

    private final Values values;
    private final Validation.Source source;
    private final List<ConfigNotice> notices;

    private TlsProtections(Values values, Validation.Source source, List<ConfigNotice> notices) {
        this.notices = notices;
        this.values = values;
        this.source = source;
    }

    static void check(Values values, Validation.Source source, List<ConfigNotice> notices) throws ConfigException {
        new TlsProtections(values, source, notices).check();
    }

    private void check() throws ConfigException {
        boolean clients = hasTls(Options.LISTEN_CLIENT_URLS) || hasTls(Options.LISTEN_CLIENT_HTTP_URLS);
        if (!clients) {
            // The metrics URLs use the same files. Their CA alone makes them require certificates.
            refuseWithoutTls(CLIENTS, hasTls(Options.LISTEN_METRICS_URLS) ? List.of(CLIENTS.certAuth) : all(CLIENTS));
        }
        checkVerification(CLIENTS);
        if (!hasTls(Options.LISTEN_PEER_URLS)) {
            // A member needs its certificate and the CA to dial peers that have TLS.
            refuseWithoutTls(PEERS, dialsWithTls() || isAlone() || reusesClientFiles() ? admission(PEERS) : all(PEERS));
            if (!dialsWithTls() && all(PEERS).stream().anyMatch(values::isChanged)) {
                notices.add(
                        ConfigNotice.warn(
                                "no peer URL has TLS, and the peer certificates are not used, so whoever reaches the peer port can read and change all data; use https there"));
            }
        }
        checkVerification(PEERS);
    }

    private void refuseWithoutTls(Port port, List<Option<?>> options) throws ConfigException {
        refuse(
                options,
                "would have no effect, because no URL in " + name(port.urls)
                        + " has TLS; change or add a URL with https://");
    }

    private void checkVerification(Port port) throws ConfigException {
        List<Option<?>> admission = admission(port);
        if (values.get(port.autoTls) && !values.isChanged(port.certificate) && !values.isChanged(port.key)) {
            admission.add(port.authority);
            refuse(
                    admission,
                    "would have no effect, because " + name(port.autoTls) + " verifies no certificates; set "
                            + name(port.certificate) + " and " + name(port.key));
        } else if (!values.isChanged(port.authority)) {
            refuse(
                    List.of(port.certAuth),
                    "would admit the certificates of all public CAs; name your CA in " + name(port.authority));
            refuse(
                    port.limits,
                    "would have no effect, because no certificates are required; name your CA in "
                            + name(port.authority));
        } else {
            for (Option<?> limit : port.limits) {
                if (values.isGiven(limit) && values.get(limit).equals(List.of())) {
                    throw new ConfigException(name(limit)
                            + " is empty; list the allowed names, or remove it to admit every certificate of the CA");
                }
            }
        }
    }

    /** Throws if any of these options is set. The message names all that are, so that one edit is enough. */
    private void refuse(List<Option<?>> options, String reasonAndMend) throws ConfigException {
        List<String> names = new ArrayList<>();
        for (Option<?> option : options) {
            if (values.isChanged(option)) {
                names.add(name(option));
            }
        }
        if (!names.isEmpty()) {
            throw new ConfigException(String.join(", ", names) + " " + reasonAndMend + ", or remove "
                    + (names.size() == 1 ? "that setting" : "these settings"));
        }
    }

    /** The options that say who may connect, apart from the CA. */
    private static List<Option<?>> admission(Port port) {
        List<Option<?>> options = new ArrayList<>(port.limits);
        options.add(0, port.certAuth);
        return options;
    }

    private static List<Option<?>> all(Port port) {
        List<Option<?>> options = admission(port);
        options.addAll(List.of(port.authority, port.certificate, port.key, port.autoTls));
        return options;
    }

    private boolean hasTls(Option<List<EtcdUrl>> urls) {
        for (EtcdUrl url : values.get(urls)) {
            if (url.tls()) {
                return true;
            }
        }
        return false;
    }

    /** Karmada and NixOS copy the files of the client port to the peer port, whether that has TLS or not. */
    private boolean reusesClientFiles() {
        return values.isChanged(PEERS.certificate)
                && values.get(PEERS.certificate).equals(values.get(CLIENTS.certificate));
    }

    /** Such a member sends nothing that its certificates could protect. */
    private boolean isAlone() {
        long names = Arrays.stream(values.get(Options.INITIAL_CLUSTER).split(",", -1))
                .map(entry -> entry.split("=", -1)[0].strip())
                .distinct()
                .count();
        return names == 1
                && Stream.of(Options.DISCOVERY, Options.DISCOVERY_ENDPOINTS, Options.DISCOVERY_SRV)
                        .noneMatch(values::isChanged);
    }

    /** The list is not parsed, because a member that has a log starts with any text there. */
    private boolean dialsWithTls() {
        String members = values.get(Options.INITIAL_CLUSTER).toLowerCase(Locale.ROOT);
        return hasTls(Options.INITIAL_ADVERTISE_PEER_URLS) || members.contains("https:") || members.contains("unixs:");
    }

    private String name(Option<?> option) {
        return source == Validation.Source.FILE ? String.valueOf(option.fileKey) : "--" + option.name;
    }
}
