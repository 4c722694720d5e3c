package dev.cairn.s3;

import dev.cairn.config.BucketUrl;
import dev.cairn.crypto.Authorities;
import dev.cairn.crypto.ParsedCertificate;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.dns.HttpDialer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Configures the SDK's client so that other vendors understand it, and that no request waits for ever. Immutable. */
final class Connections {
    private static final int CONNECT_MILLIS = 10_000;
    private static final int ATTEMPTS_MAX = 10;

    /** A request fails after the time of this many attempts that hang. */
    private static final int TIMEOUTS_MAX = 4;

    private final BucketUrl url;
    private final Duration limit;
    private final DialTls tls;

    /** @param limit for one attempt of a request, and for each read of a download */
    Connections(BucketUrl url, Duration limit) throws IOException {
        this.url = url;
        this.limit = limit;
        Path caFile = url.caFile();
        this.tls = caFile == null
                ? DialTls.ofSystem()
                : DialTls.builder().defaultAuthorities(authorities(caFile)).build();
    }

    /** The file is a bundle in PEM, or one certificate in DER. */
    private static Authorities authorities(Path path) throws IOException {
        TlsFile file = TlsFile.read(new TlsPath("ca-file", path));
        try {
            return Authorities.of(List.of(new ParsedCertificate(file.content())));
        } catch (CertificateException notDer) {
            return Certificates.authorities(file);
        }
    }

    /** Loads the SDK, which takes about a second. Credentials are looked for at the first request. */
    S3Client newClient() {
        SSLSocketFactory sockets = new AbortableSockets(tls.context().getSocketFactory());
        HttpDialer dialer = new HttpDialer(
                target -> ProxySelector.getDefault().select(target).getFirst(), () -> sockets);
        Region region = region();
        S3ClientBuilder builder = S3Client.builder()
                .httpClient(UrlConnectionHttpClient.create(target -> connect(target, dialer)))
                // By default the SDK reads ~/.aws once, and would miss the renewal of temporary credentials there.
                .credentialsProvider(DefaultCredentialsProvider.builder()
                        .profileFile(ProfileFile::defaultProfileFile)
                        .build())
                .region(region == null ? Region.US_EAST_1 : region)
                // Amazon answers with the region of the bucket.
                .crossRegionAccessEnabled(region == null && url.endpoint() == null)
                .forcePathStyle(url.pathStyle())
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                // Not every vendor reads signed chunks. After "Expect", the JDK drops the text of an error.
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
                .overrideConfiguration(client -> client.apiCallAttemptTimeout(limit)
                        .apiCallTimeout(limit.multipliedBy(TIMEOUTS_MAX))
                        .retryStrategy(retries())
                        .addExecutionInterceptor(new DetourOnRetry(dialer)));
        if (url.endpoint() != null) {
            builder.endpointOverride(url.endpoint());
        }
        return builder.build();
    }

    /**
     * Outlasts half a minute of throttling, because a restore fails if any one of its thousands of requests does. Other
     * failures are reported within two seconds. Each vendor has its own codes for throttling, so any 503 counts.
     */
    private static RetryStrategy retries() {
        return AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(ATTEMPTS_MAX)
                .circuitBreakerEnabled(false)
                .backoffStrategy(BackoffStrategy.exponentialDelay(Duration.ofMillis(50), Duration.ofMillis(200)))
                .treatAsThrottling(failure -> failure instanceof SdkServiceException refusal
                        && (refusal.isThrottlingException()
                                || refusal.statusCode() == HttpURLConnection.HTTP_UNAVAILABLE))
                .throttlingBackoffStrategy(
                        BackoffStrategy.exponentialDelayHalfJitter(Duration.ofMillis(500), Duration.ofSeconds(8)))
                .build();
    }

    /** Null if none is configured. Unlike the SDK's own search, this does not ask the machine's metadata service. */
    private @Nullable Region region() {
        if (url.region() != null) {
            return Region.of(url.region());
        }
        try {
            return new AwsRegionProviderChain(new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
                    .getRegion();
        } catch (SdkClientException e) {
            return null;
        }
    }

    private HttpURLConnection connect(URI target, HttpDialer dialer) {
        try {
            HttpURLConnection connection = dialer.open(target);
            connection.setConnectTimeout(CONNECT_MILLIS);
            connection.setReadTimeout(Math.toIntExact(limit.toMillis()));
            return connection;
        } catch (IOException e) {
            throw SdkClientException.create("cannot connect to " + target.getHost() + ": " + e.getMessage(), e);
        }
    }
}
