package dev.cairn.spring;

import dev.cairn.client.Credentials;
import java.io.BufferedReader;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * The properties under {@code cairn}, which {@code docs/develop/spring.md} describes. A property that is missing or
 * empty is null. The constructors refuse properties that contradict each other. Immutable.
 *
 * <p>Files are strings, because Spring's conversion to a path looks for a relative name on the class path first.
 */
@ConfigurationProperties("cairn")
record CairnProperties(
        @DefaultValue List<String> endpoints,
        @DefaultValue Tls tls,
        @Nullable String keyPrefix,
        @Nullable Boolean followMembers,
        @Nullable BigInteger clusterId,
        @Nullable Node node,
        @Nullable String user,
        @Nullable String password,
        @Nullable String passwordFile,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration timeout,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration sessionTtl,
        @Nullable String lockPrefix) {

    CairnProperties {
        node = node != null && node.isEnabled() ? node : null;
        keyPrefix = emptyToNull(keyPrefix);
        user = emptyToNull(user);
        password = emptyToNull(password);
        passwordFile = emptyToNull(passwordFile);
        lockPrefix = emptyToNull(lockPrefix);
        require(
                node == null || endpoints.isEmpty(),
                "Both cairn.endpoints and cairn.node.* are set. Keep cairn.endpoints to use a remote cluster, or"
                        + " cairn.node.* to run a member in this application.");
        List<String> remote = remoteNames(endpoints, tls, keyPrefix, followMembers, clusterId);
        require(
                node == null || remote.isEmpty(),
                "The properties " + remote + " apply only to a remote cluster, but cairn.node.* selects an embedded"
                        + " member. Remove them, or set cairn.endpoints in place of cairn.node.*.");
        require(
                password == null || passwordFile == null,
                "Set either cairn.password or cairn.password-file, not both.");
        require(
                (user == null) == (password == null && passwordFile == null),
                "Set both cairn.user and cairn.password, or neither.");
        require(
                clusterId == null || (clusterId.signum() > 0 && clusterId.bitLength() <= Long.SIZE),
                "cairn.cluster-id must be a positive number of 64 bits, but is " + clusterId + ".");
        requirePositive("cairn.timeout", timeout);
        requirePositive("cairn.session-ttl", sessionTtl);
    }

    static CairnProperties of(Binder binder) {
        return binder.bindOrCreate("cairn", CairnProperties.class);
    }

    CairnProperties withEndpoints(List<String> others) {
        return new CairnProperties(
                others,
                tls,
                keyPrefix,
                followMembers,
                clusterId,
                node,
                user,
                password,
                passwordFile,
                timeout,
                sessionTtl,
                lockPrefix);
    }

    /** Reads the file of the password, whose first line counts. A user must be set. */
    Credentials credentials() {
        String name = Objects.requireNonNull(user, "cairn.user");
        if (password != null) {
            return new Credentials(name, password);
        }
        try (BufferedReader text = new BufferedReader(
                new UnicodeReader(Files.newInputStream(Path.of(Objects.requireNonNull(passwordFile)))))) {
            return new Credentials(name, Objects.requireNonNullElse(text.readLine(), ""));
        } catch (IOException e) {
            throw new SetupException(
                    "The file of the password cannot be read: " + e + ".", "Correct cairn.password-file.", e);
        }
    }

    /** The TLS settings of a remote client. */
    record Tls(
            @Nullable String bundle,
            @Nullable String trustedCertificates,
            @Nullable String certificate,
            @Nullable String key,
            @Nullable String serverName) {
        Tls {
            bundle = emptyToNull(bundle);
            trustedCertificates = emptyToNull(trustedCertificates);
            certificate = emptyToNull(certificate);
            key = emptyToNull(key);
            serverName = emptyToNull(serverName);
            require(
                    (certificate == null) == (key == null),
                    "Set both cairn.tls.certificate and cairn.tls.key, or neither.");
            require(
                    bundle == null || (trustedCertificates == null && certificate == null),
                    "Set either cairn.tls.bundle or the files under cairn.tls, not both.");
        }
    }

    /** The settings of an embedded member. */
    record Node(
            @Nullable Boolean enabled,
            @Nullable String name,
            @Nullable String dataDirectory,
            @Nullable String cluster,
            @Nullable URI clientUri,
            @Nullable Boolean autoRepair,
            @Nullable DataSize memoryBudget,
            @Nullable Map<String, String> options) {
        Node {
            name = emptyToNull(name);
            dataDirectory = emptyToNull(dataDirectory);
            cluster = emptyToNull(cluster);
        }

        /** Spring cannot remove a property, so a profile or a test switches these settings off as a whole. */
        boolean isEnabled() {
            return !Boolean.FALSE.equals(enabled);
        }
    }

    /** Returns the names of the properties that are set and apply only to a remote cluster. */
    List<String> remoteNames() {
        return remoteNames(endpoints, tls, keyPrefix, followMembers, clusterId);
    }

    private static List<String> remoteNames(
            List<String> endpoints,
            Tls tls,
            @Nullable String keyPrefix,
            @Nullable Boolean followMembers,
            @Nullable BigInteger clusterId) {
        return Stream.of(
                        nameIf(!endpoints.isEmpty(), "cairn.endpoints"),
                        nameIf(!tls.equals(new Tls(null, null, null, null, null)), "cairn.tls.*"),
                        nameIf(keyPrefix != null, "cairn.key-prefix"),
                        nameIf(followMembers != null, "cairn.follow-members"),
                        nameIf(clusterId != null, "cairn.cluster-id"))
                .flatMap(List::stream)
                .toList();
    }

    /** Returns the names of the properties that are set and apply to the client in both modes. */
    List<String> clientNames() {
        return Stream.of(
                        nameIf(user != null, "cairn.user"),
                        nameIf(password != null, "cairn.password"),
                        nameIf(passwordFile != null, "cairn.password-file"),
                        nameIf(timeout != null, "cairn.timeout"),
                        nameIf(sessionTtl != null, "cairn.session-ttl"))
                .flatMap(List::stream)
                .toList();
    }

    /** Leaves the password out. */
    @Override
    public String toString() {
        return node == null ? "CairnProperties " + endpoints : "CairnProperties of the node " + node.name();
    }

    private static List<String> nameIf(boolean isSet, String name) {
        return isSet ? List.of(name) : List.of();
    }

    private static @Nullable String emptyToNull(@Nullable String value) {
        return StringUtils.hasLength(value) ? value : null;
    }

    private static void requirePositive(String name, @Nullable Duration value) {
        require(value == null || value.compareTo(Duration.ZERO) > 0, name + " must be positive, but is " + value + ".");
    }

    private static void require(boolean condition, String advice) {
        if (!condition) {
            throw new IllegalArgumentException(advice);
        }
    }
}
