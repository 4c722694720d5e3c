package dev.cairn.mvcc;

import java.io.IOException;

/**
 * The content to be loaded is not valid content of etcd's buckets. The message names the bucket and the key. None of
 * the content should be used.
 */
public final class InvalidContentException extends IOException {
    private static final long serialVersionUID = 1L;

    public InvalidContentException(String place, String problem) {
        super(place + ": " + problem);
    }

    public InvalidContentException(String place, String problem, Throwable cause) {
        super(place + ": " + problem, cause);
    }
}
