package dev.cairn.transport.gateway;

import io.grpc.Attributes;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The attribute of a call that has come as JSON. Unlike metadata, a client cannot set it.
 *
 * @param console whether it has come through the console, where a certificate identifies a user as it does for gRPC
 * @param session null without TLS
 */
public record HttpOrigin(boolean console, @Nullable SSLSession session) {
    public static final Attributes.Key<HttpOrigin> KEY = Attributes.Key.create("dev.cairn.http-origin");
}
