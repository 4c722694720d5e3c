package dev.cairn.proxy;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.dns.Names;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoDuration;
import dev.cairn.gotext.GoText;
import dev.cairn.gotext.HostPort;
import dev.cairn.proxy.flags.FlagValues;
import dev.cairn.transport.tls.SelfSignedCertificate;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Translates the proxy's flags into those of a member: the port of the proxy is a member's client port, so its settings
 * are validated in the same way. Resolves the host of the address. Immutable.
 */
record PortSettings(FlagValues values, Names names) {
    /**
     * etcd's gRPC library accepts messages of up to 4 MiB. The port adds half a MiB to the request size for overhead.
     */
    private static final long REQUEST_BYTES_MAX = (4L << 20) - (512 << 10);

    static boolean hasCertificate(FlagValues values) {
        return !values.text("cert-file").isEmpty() || !values.text("key-file").isEmpty();
    }

    /**
     * Creates the certificate of {@code --auto-tls} if it is missing.
     *
     * @throws ConfigException if the address is invalid; the message is etcd's
     */
    ServerConfig config() throws ConfigException, TlsException {
        // As in etcd, one of the files is enough to enable TLS. Missing files are reported later.
        boolean given =
                hasCertificate(values) || !values.text("trusted-ca-file").isEmpty();
        boolean tls = given || values.bool("auto-tls");
        String address = address();
        String url = (tls ? "https://" : "http://") + address;
        List<String> flags = new ArrayList<>(List.of(
                "--data-dir=" + values.text("data-dir"),
                "--listen-client-urls=" + url,
                // Only the host counts. With https, the certificate would be expected to cover the listener's address.
                "--advertise-client-urls=http://" + address,
                "--listen-peer-urls=http://127.0.0.1:0",
                "--initial-advertise-peer-urls=http://127.0.0.1:0",
                "--initial-cluster=default=http://127.0.0.1:0",
                "--max-request-bytes=" + REQUEST_BYTES_MAX,
                "--max-concurrent-streams=" + values.number("max-concurrent-streams"),
                "--grpc-keepalive-min-time=" + GoDuration.format(values.duration("grpc-keepalive-min-time")),
                "--grpc-keepalive-interval=" + GoDuration.format(values.duration("grpc-keepalive-interval")),
                "--grpc-keepalive-timeout=" + GoDuration.format(values.duration("grpc-keepalive-timeout"))));
        HostPort advertised = HostPort.parse(values.text("advertise-client-url").replaceFirst("^\\w+://", ""));
        if (advertised != null) {
            // Browsers may use this name, like the advertised names of a member.
            flags.add("--host-whitelist=*," + advertised.host());
        }
        if (!values.text("metrics-addr").isEmpty()) {
            flags.add("--listen-metrics-urls=" + metricsUrl());
        }
        if (tls) {
            if (given) {
                for (String name : List.of("cert-file", "key-file", "trusted-ca-file", "client-crl-file")) {
                    flags.add("--" + name + "=" + values.text(name));
                }
            } else {
                SelfSignedCertificate certificate = selfSigned(address);
                flags.add("--cert-file=" + certificate.certificateFile());
                flags.add("--key-file=" + certificate.keyFile());
            }
            flags.add("--cipher-suites=" + String.join(",", values.texts("listen-cipher-suites")));
            flags.add("--tls-min-version=" + values.text("tls-min-version"));
            flags.add("--tls-max-version=" + values.text("tls-max-version"));
        }
        // No environment variables: the proxies do not support them.
        Outcome outcome = CommandLine.read(flags, Map.of());
        if (outcome instanceof Outcome.Start start) {
            return start.config();
        }
        throw new ConfigException(((Outcome.Exit) outcome).reason());
    }

    private SelfSignedCertificate selfSigned(String address) throws TlsException {
        SelfSignedCertificate certificate =
                new SelfSignedCertificate(Path.of(values.text("data-dir"), "fixtures", "proxy"));
        HostPort place = HostPort.parseStrictly(address);
        certificate.makeIfMissing(
                place == null ? List.of() : List.of(place.host()), values.number("self-signed-cert-validity"));
        return certificate;
    }

    /** The address to listen on, with its host resolved to an IP address. */
    private String address() throws ConfigException {
        String given = values.text("listen-addr");
        HostPort parts = HostPort.parseStrictly(given);
        if (parts == null) {
            throw new ConfigException("listen tcp: address " + given + ": missing port in address");
        }
        if (!parts.port().matches("[0-9]{1,5}")) {
            throw new ConfigException("listen tcp: lookup tcp/" + parts.port() + ": unknown port");
        }
        return resolved(parts.host(), parts.number());
    }

    /** Unlike a member, the proxy takes a name here. */
    private String metricsUrl() throws ConfigException {
        String given = values.text("metrics-addr");
        EtcdUrl url = EtcdUrl.parse(given);
        if (url.unixSocket()) {
            return given;
        }
        return (url.tls() ? "https://" : "http://") + resolved(url.host(), url.port());
    }

    private String resolved(String host, int port) throws ConfigException {
        if (host.isEmpty()) {
            return "0.0.0.0:" + port;
        }
        try {
            return GoText.joinHostPort(names.address(host).getHostAddress(), port);
        } catch (UnknownNameException e) {
            throw new ConfigException("listen tcp: " + e.getMessage());
        }
    }
}
