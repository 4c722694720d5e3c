package dev.cairn.bench.process;

import java.util.ArrayList;
import java.util.List;

/**
 * The addresses of one member. Immutable.
 *
 * @param client host and port for clients
 * @param peerUrl URL for peers
 * @param peerListener host and port behind that URL, which differ from it if there is a relay
 */
record Ports(String client, String peerUrl, String peerListener) {
    /** Returns different ports for each member. */
    static List<Ports> free(Setting setting) {
        List<Ports> found = new ArrayList<>();
        for (int i = 0; i < setting.members(); i++) {
            String peer = next();
            found.add(new Ports(next(), setting.scheme() + "://" + peer, setting == Setting.DEPLOYED ? next() : peer));
        }
        return found;
    }

    private static String next() {
        return "127.0.0.1:" + dev.cairn.testing.Ports.next();
    }
}
