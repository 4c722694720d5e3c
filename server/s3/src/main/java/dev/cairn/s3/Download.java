package dev.cairn.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** Reads one object. After a broken connection it continues where it was. Confined to one thread. */
final class Download extends InputStream {
    /** Connections in a row that may deliver nothing. */
    private static final int ATTEMPTS_MAX = 3;

    private final S3Bucket bucket;
    private final String key;
    private final long bytes;
    private final String tag;
    private ResponseInputStream<GetObjectResponse> response;
    private long position;

    /** A failure of the transfer, as opposed to one of the content. */
    static final class BrokenException extends IOException {
        BrokenException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    Download(S3Bucket bucket, String key) throws IOException {
        this.bucket = bucket;
        this.key = key;
        this.response = bucket.call(
                "download",
                key,
                s3 -> s3.getObject(request -> request.bucket(bucket.name()).key(key)));
        Long length = response.response().contentLength();
        if (length == null) {
            response.abort();
            throw new IOException("cannot download " + bucket.url(key) + ": the server does not tell its size");
        }
        this.bytes = length;
        this.tag = response.response().eTag();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
        if (position == bytes) {
            return -1;
        }
        for (int attempt = 1; ; attempt++) {
            try {
                if (attempt > 1) {
                    resume();
                }
                int count = response.read(to, offset, length);
                if (count < 0) {
                    throw new EOFException("connection closed");
                }
                position += count;
                return count;
            } catch (IOException | SdkException e) {
                response.abort();
                if (attempt == ATTEMPTS_MAX) {
                    throw new BrokenException(
                            "download of " + bucket.url(key) + " failed after " + position + " of " + bytes + " bytes: "
                                    + e.getMessage(),
                            e);
                }
            }
        }
    }

    /** The tag ensures that the rest belongs to the same upload. */
    private void resume() throws IOException {
        response = bucket.call(
                "download",
                key,
                s3 -> s3.getObject(request ->
                        request.bucket(bucket.name()).key(key).ifMatch(tag).range("bytes=" + position + "-")));
        if (!Long.valueOf(bytes - position).equals(response.response().contentLength())) {
            throw new IOException("the server ignores the range of a request");
        }
    }

    @Override
    public void close() throws IOException {
        if (position < bytes) {
            // Closing would read the rest.
            response.abort();
        } else {
            response.close();
        }
    }
}
