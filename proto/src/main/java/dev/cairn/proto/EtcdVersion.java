package dev.cairn.proto;

/** The etcd versions that this server reports. Clients and other members choose features by them. */
public final class EtcdVersion {
    /** The server version. */
    public static final String SERVER = "3.7.5";

    /** The version of the API. */
    public static final String API = "3.7";

    private EtcdVersion() {}
}
