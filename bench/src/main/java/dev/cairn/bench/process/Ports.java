package dev.cairn.bench.process;

import java.util.ArrayList;
import java.util.List;

/**
 * The addresses of one member. Immutable.
 *
 * @param client host and port for clients
 * @param peerUrl URL for peers
 */
record Ports(String client, String peerUrl) {
    /** Returns different ports for each member. */
    static List<Ports> free(Setting setting) {
        List<Ports> found = new ArrayList<>();
        for (int i = 0; i < setting.members(); i++) {
            found.add(new Ports("127.0.0.1:" + next(), setting.scheme() + "://127.0.0.1:" + next()));
        }
        return found;
    }

    private static int next() {
        return dev.cairn.testing.Ports.next();
    }
}
