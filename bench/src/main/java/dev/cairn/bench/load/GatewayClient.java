package dev.cairn.bench.load;

import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/** Puts one small key through the JSON gateway. The JDK keeps a connection open for each socket factory. */
public record GatewayClient(String target, SSLSocketFactory sockets) {
    private static final byte[] PUT = "{\"key\":\"aw==\",\"value\":\"dg==\"}".getBytes(StandardCharsets.US_ASCII);
    private static final int TIMEOUT_MILLIS = 30_000;

    /** Returns the Raft term of the response. */
    public long put() throws IOException {
        HttpsURLConnection call = (HttpsURLConnection)
                URI.create("https://" + target + "/v3/kv/put").toURL().openConnection(Proxy.NO_PROXY);
        call.setSSLSocketFactory(sockets);
        call.setConnectTimeout(TIMEOUT_MILLIS);
        call.setReadTimeout(TIMEOUT_MILLIS);
        call.setRequestProperty("Content-Type", "application/json");
        call.setDoOutput(true);
        // With a known length, the JDK does not repeat a failed request.
        call.setFixedLengthStreamingMode(PUT.length);
        try (OutputStream request = call.getOutputStream()) {
            request.write(PUT);
        }
        try (InputStream response = call.getInputStream()) {
            return JsonParser.parseString(new String(response.readAllBytes(), StandardCharsets.UTF_8))
                    .getAsJsonObject()
                    .getAsJsonObject("header")
                    .get("raft_term")
                    .getAsLong();
        }
    }
}
