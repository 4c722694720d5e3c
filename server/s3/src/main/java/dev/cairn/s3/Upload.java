package dev.cairn.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Sends one object: by one request if it fits into a part, otherwise as a multipart upload. Confined to one thread.
 *
 * <p>One part is in memory, so that the SDK can repeat its request. The server compares each with its MD5, the only
 * checksum that all vendors know. The object appears at {@link #complete}, not when the stream is closed.
 */
final class Upload extends OutputStream {
    /** The limits of S3. */
    private static final int PART_BYTES_MIN = 5 << 20;

    private static final int PARTS_MAX = 10_000;

    private final S3Bucket bucket;
    private final String key;
    private final long bytes;
    private final byte[] part;
    private final List<CompletedPart> sent = new ArrayList<>();
    private int filled;
    private long written;
    private @Nullable String id;

    Upload(S3Bucket bucket, String key, long bytes) {
        this.bucket = bucket;
        this.key = key;
        this.bytes = bytes;
        this.part = new byte[partBytes(bytes)];
    }

    /** 5 MiB, and more only for objects above 48 GiB. */
    static int partBytes(long objectBytes) {
        return Math.toIntExact(Math.min(objectBytes, Math.max(PART_BYTES_MIN, objectBytes / PARTS_MAX + 1)));
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] from, int offset, int length) throws IOException {
        written += length;
        if (written > bytes) {
            throw wrongSize();
        }
        for (int done = 0; done < length; ) {
            if (filled == part.length) {
                sendPart();
            }
            int count = Math.min(length - done, part.length - filled);
            System.arraycopy(from, offset + done, part, filled, count);
            filled += count;
            done += count;
        }
    }

    void complete() throws IOException {
        if (written != bytes) {
            throw wrongSize();
        }
        if (id == null) {
            String md5 = md5();
            bucket.call(
                    "upload",
                    key,
                    s3 -> s3.putObject(
                            request -> request.bucket(bucket.name()).key(key).contentMD5(md5), body()));
            return;
        }
        sendPart();
        bucket.call(
                "upload",
                key,
                s3 -> s3.completeMultipartUpload(request -> request.bucket(bucket.name())
                        .key(key)
                        .uploadId(id)
                        .multipartUpload(upload -> upload.parts(sent))));
    }

    /** Frees the parts that were sent, if the server can be reached. */
    void abort(Exception cause) {
        if (id == null) {
            return;
        }
        try {
            bucket.call(
                    "abort the upload of",
                    key,
                    s3 -> s3.abortMultipartUpload(
                            request -> request.bucket(bucket.name()).key(key).uploadId(id)));
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private void sendPart() throws IOException {
        if (id == null) {
            id = bucket.call(
                            "upload",
                            key,
                            s3 -> s3.createMultipartUpload(
                                    request -> request.bucket(bucket.name()).key(key)))
                    .uploadId();
        }
        int number = sent.size() + 1;
        String md5 = md5();
        String tag = bucket.call(
                        "upload",
                        key,
                        s3 -> s3.uploadPart(
                                request -> request.bucket(bucket.name())
                                        .key(key)
                                        .uploadId(id)
                                        .partNumber(number)
                                        .contentMD5(md5),
                                body()))
                .eTag();
        sent.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        filled = 0;
    }

    private String md5() throws IOException {
        return Md5Utils.md5AsBase64(new ByteArrayInputStream(part, 0, filled));
    }

    /** Unlike {@link RequestBody#fromBytes}, this makes no copy. */
    private RequestBody body() {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(part, 0, filled), filled, "application/octet-stream");
    }

    private IOException wrongSize() {
        return new IOException(bucket.url(key) + ": content of " + written + " bytes, expected " + bytes);
    }
}
