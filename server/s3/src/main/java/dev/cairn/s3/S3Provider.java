package dev.cairn.s3;

import dev.cairn.backup.remote.Bucket;
import dev.cairn.backup.remote.BucketProvider;
import dev.cairn.backup.remote.Encryption;
import dev.cairn.config.BucketUrl;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Stateless. */
public final class S3Provider implements BucketProvider {
    /** For one attempt of a request, with the part that it sends, and for each read of a download. */
    private static final Duration REQUEST_LIMIT = Duration.ofMinutes(1);

    /** Called by the {@link java.util.ServiceLoader}. */
    public S3Provider() {}

    @Override
    public Bucket bucket(BucketUrl url) throws IOException {
        return new S3Bucket(url.bucket(), new Connections(url, REQUEST_LIMIT)::newClient);
    }

    @Override
    public Encryption encryption(Path keyFile) throws IOException {
        return KeyFileEncryption.read(keyFile);
    }
}
