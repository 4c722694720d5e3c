package dev.cairn.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.remote.Bucket;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;

/** A bucket, through the SDK. Thread-safe. The first request creates the client, so that a start does not wait. */
final class S3Bucket implements Bucket {

    private final String name;
    private final Supplier<S3Client> newClient;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable S3Client client;

    S3Bucket(String name, Supplier<S3Client> newClient) {
        this.name = name;
        this.newClient = newClient;
    }

    String name() {
        return name;
    }

    @Override
    public Page list(String directory, String after) throws IOException {
        ListObjectsV2Request request = ListObjectsV2Request.builder()
                .bucket(name)
                .prefix(directory)
                .delimiter("/")
                .startAfter(after.isEmpty() ? null : directory + after)
                .build();
        return call("list", directory, s3 -> {
            NavigableMap<String, Long> found = new TreeMap<>();
            for (ListObjectsV2Response page : s3.listObjectsV2Paginator(request)) {
                page.contents().forEach(each -> found.put(each.key().substring(directory.length()), each.size()));
                page.commonPrefixes().forEach(each -> found.put(each.prefix().substring(directory.length()), 0L));
                // A level is listed again for its later keys. A page of a versioned bucket may also be empty.
                found.headMap(after, true).clear();
                if (!found.isEmpty()) {
                    String token = page.nextContinuationToken();
                    return new Page(found, token != null && !token.isEmpty());
                }
            }
            return new Page(found, false);
        });
    }

    @Override
    public void put(String key, long bytes, Content content) throws IOException {
        Upload upload = new Upload(this, key, bytes);
        try {
            content.writeTo(upload);
            upload.complete();
        } catch (IOException | RuntimeException e) {
            upload.abort(e);
            throw e;
        }
    }

    @Override
    public InputStream get(String key) throws IOException {
        return new Download(this, key);
    }

    @Override
    public void delete(String key) throws IOException {
        call(
                "delete",
                key,
                s3 -> s3.deleteObject(request -> request.bucket(name).key(key)));
    }

    /** Makes a request. A failure names the action, the object and what the server said. */
    <T> T call(String action, String key, Function<S3Client, T> request) throws IOException {
        try {
            return request.apply(client());
        } catch (NoSuchKeyException e) {
            throw new NoSuchFileException(url(key));
        } catch (SdkException e) {
            throw new IOException("cannot " + action + " " + url(key) + ": " + reason(e), e);
        }
    }

    String url(String key) {
        return "s3://" + name + '/' + key;
    }

    private S3Client client() {
        synchronized (lock) {
            if (client == null) {
                client = newClient.get();
            }
            return client;
        }
    }

    private static String reason(SdkException failure) {
        if (failure instanceof AwsServiceException refused) {
            AwsErrorDetails details = refused.awsErrorDetails();
            if (details != null && details.errorCode() != null) {
                return refused.statusCode() + " " + details.errorCode() + ": " + details.errorMessage();
            }
        }
        return String.valueOf(failure.getMessage());
    }
}
