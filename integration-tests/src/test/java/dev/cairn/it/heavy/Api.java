package dev.cairn.it.heavy;

/** An interface through which a client reaches a member. */
enum Api {
    GRPC(true, "application/grpc"),
    GRPC_PROXY(true, "application/grpc"),
    JSON_HTTP1(false, "application/json"),
    JSON_HTTP2(true, "application/json"),
    V2_HTTP1(false, "application/x-www-form-urlencoded"),
    V2_HTTP2(true, "application/x-www-form-urlencoded");

    final boolean usesHttp2;
    final String contentType;

    Api(boolean usesHttp2, String contentType) {
        this.usesHttp2 = usesHttp2;
        this.contentType = contentType;
    }

    boolean isGrpc() {
        return this == GRPC || this == GRPC_PROXY;
    }

    /** Without TLS, a member takes all of HTTP/2 for gRPC, as etcd does. */
    boolean usesTls() {
        return usesHttp2 && !isGrpc();
    }
}
