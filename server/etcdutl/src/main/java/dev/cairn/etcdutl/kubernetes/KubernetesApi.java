package dev.cairn.etcdutl.kubernetes;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.dns.HttpDialer;
import dev.cairn.gotext.GoErrors;
import dev.cairn.gotext.GoText;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** The three requests that {@link StuckPods} needs, with the service account of the pod. Immutable; blocks. */
final class KubernetesApi {
    private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final int LIMIT_MILLIS = 10_000;
    private static final int RESPONSE_BYTES_MAX = 4 << 20;
    private static final Gson JSON = new Gson();

    private final String server;
    private final String namespace;
    private final HttpDialer dialer;

    KubernetesApi() throws IOException {
        String host = System.getenv("KUBERNETES_SERVICE_HOST");
        String port = System.getenv("KUBERNETES_SERVICE_PORT");
        if (host == null || port == null) {
            throw new IOException("this command runs only in a pod of Kubernetes");
        }
        server = "https://" + GoText.joinHostPort(host, Integer.parseInt(port));
        namespace = Files.readString(ACCOUNT.resolve("namespace")).strip();
        DialTls tls = DialTls.builder()
                .authorities(TlsPath.of("service account", ACCOUNT.resolve("ca.crt")))
                .build();
        dialer = new HttpDialer(url -> Proxy.NO_PROXY, () -> tls.context().getSocketFactory());
    }

    StatefulSet statefulSet(String name) throws IOException {
        return get("/apis/apps/v1/namespaces/" + namespace + "/statefulsets/" + name, StatefulSet.class)
                .orElseThrow(() -> new IOException("there is no StatefulSet " + name));
    }

    Optional<Pod> pod(String name) throws IOException {
        return get(pathOfPod(name), Pod.class);
    }

    /** Returns false if the pod is gone, or has changed since it was read. */
    boolean delete(Pod pod) throws IOException {
        var unchanged = Map.of(
                "uid", pod.metadata().uid(), "resourceVersion", pod.metadata().resourceVersion());
        return send("DELETE", pathOfPod(pod.metadata().name()), JSON.toJson(Map.of("preconditions", unchanged)))
                .isPresent();
    }

    private String pathOfPod(String name) {
        return "/api/v1/namespaces/" + namespace + "/pods/" + name;
    }

    private <T> Optional<T> get(String path, Class<T> type) throws IOException {
        try {
            return send("GET", path, "").map(text -> JSON.fromJson(text, type));
        } catch (JsonParseException e) {
            throw new IOException("cannot parse " + path + ": " + GoErrors.text(e), e);
        }
    }

    /** Empty if the object does not exist, or a precondition fails. */
    private Optional<String> send(String method, String path, String body) throws IOException {
        HttpURLConnection connection = dialer.open(URI.create(server + path));
        try {
            connection.setRequestMethod(method);
            connection.setConnectTimeout(LIMIT_MILLIS);
            connection.setReadTimeout(LIMIT_MILLIS);
            connection.setRequestProperty("Accept", "application/json");
            connection.setRequestProperty(
                    "Authorization",
                    "Bearer " + Files.readString(ACCOUNT.resolve("token")).strip());
            if (!body.isEmpty()) {
                connection.setDoOutput(true);
                connection.setRequestProperty("Content-Type", "application/json");
                try (OutputStream out = connection.getOutputStream()) {
                    out.write(body.getBytes(StandardCharsets.UTF_8));
                }
            }
            int status = connection.getResponseCode();
            if (status == HttpURLConnection.HTTP_NOT_FOUND || status == HttpURLConnection.HTTP_CONFLICT) {
                return Optional.empty();
            }
            if (status >= HttpURLConnection.HTTP_MULT_CHOICE) {
                throw new IOException("Kubernetes responds to " + method + " " + path + " with status " + status);
            }
            return Optional.of(
                    new String(connection.getInputStream().readNBytes(RESPONSE_BYTES_MAX), StandardCharsets.UTF_8));
        } finally {
            connection.disconnect();
        }
    }
}
