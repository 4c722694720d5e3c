package dev.cairn.backup.remote;

import dev.cairn.config.BucketUrl;
import java.io.IOException;
import java.nio.file.Path;

/** The service that implements the ports of this package. Its methods read local files, but use no network. */
public interface BucketProvider {
    Bucket bucket(BucketUrl url) throws IOException;

    Encryption encryption(Path keyFile) throws IOException;
}
