package dev.cairn.config;

import java.nio.file.Path;
import java.util.List;

/** The message on the terminal after a start: where clients connect, and a command to try. Stateless. */
public final class StartupHint {
    private StartupHint() {}

    public static String of(ServerConfig config) {
        List<EtcdUrl> urls =
                config.advertiseClientUrls().isEmpty() ? config.listenClientUrls() : config.advertiseClientUrls();
        if (urls.isEmpty()) {
            return "etcd is ready";
        }
        EtcdUrl url = urls.get(0);
        return "\netcd is ready: clients connect to " + url.text() + "\ntry: etcdctl --endpoints=" + url.text()
                + (url.tls() ? " " + trust(config) : "") + " put greeting hello";
    }

    /** The options with which a client trusts the server's certificate. */
    private static String trust(ServerConfig config) {
        if (config.certFile().isEmpty()) {
            return "--cacert=" + Path.of(config.dataDir().toString(), "fixtures", "client", "cert.pem");
        }
        String clientCertificate =
                config.clientCertAuth() || !config.trustedCaFile().isEmpty() ? " --cert=FILE --key=FILE" : "";
        return "--cacert=" + (config.trustedCaFile().isEmpty() ? "FILE" : config.trustedCaFile()) + clientCertificate;
    }
}
