package dev.cairn.crypto;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Creates message digests, each for use by one thread. Stateless. */
public final class Digests {
    private Digests() {}

    /** The digest with which etcd checks snapshots. */
    public static MessageDigest sha256() {
        return digest("SHA-256");
    }

    /** The digest of etcd's member IDs and of the WebSocket handshake. It protects no secrets. */
    public static MessageDigest sha1() {
        return digest("SHA-1");
    }

    private static MessageDigest digest(String name) {
        try {
            return MessageDigest.getInstance(name);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("missing algorithm " + name, e);
        }
    }
}
