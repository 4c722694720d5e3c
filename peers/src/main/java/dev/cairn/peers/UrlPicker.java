package dev.cairn.peers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.List;

/**
 * Selects one of a peer's URLs: the same one until it proves unreachable, then the next. Thread-safe.
 */
final class UrlPicker {
    private final Object lock = new Object();

    @GuardedBy("lock")
    private List<PeerUrl> urls;

    @GuardedBy("lock")
    private int picked;

    UrlPicker(List<PeerUrl> urls) {
        this.urls = nonEmpty(urls);
    }

    PeerUrl pick() {
        synchronized (lock) {
            return urls.get(picked);
        }
    }

    void update(List<PeerUrl> newUrls) {
        List<PeerUrl> checked = nonEmpty(newUrls);
        synchronized (lock) {
            urls = checked;
            picked = 0;
        }
    }

    /** Reports that a URL did not work. No effect if another one is selected by now. */
    void unreachable(PeerUrl url) {
        synchronized (lock) {
            if (urls.get(picked).equals(url)) {
                picked = (picked + 1) % urls.size();
            }
        }
    }

    private static List<PeerUrl> nonEmpty(List<PeerUrl> urls) {
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("peer has no URLs");
        }
        return List.copyOf(urls);
    }
}
