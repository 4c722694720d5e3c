package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UploadSettingsTest {
    private static Outcome read(String arguments) {
        return CommandLine.read(List.of(arguments.split(" ")), Map.of());
    }

    private static BackupSettings backups(String arguments) {
        return ((Outcome.Start) read(arguments)).config().backups().orElseThrow();
    }

    @Test
    void shouldKeepAsManyBackupsAsTheDirectoryUnlessToldOtherwise() throws ConfigException {
        BucketUrl url = BucketUrl.parse("s3://b/p");
        String flags = "--backup-dir=/b --backup-url=s3://b/p --backup-retention=3";
        assertThat(backups(flags).upload()).isEqualTo(new UploadSettings(url, Duration.ofMinutes(1), 3, null));
        assertThat(backups(
                                flags
                                        + " --backup-upload-retention=0 --backup-key-file=/k --backup-archive --backup-upload-interval=5s")
                        .upload())
                .isEqualTo(new UploadSettings(url, Duration.ofSeconds(5), 0, Path.of("/k")));
    }

    @ParameterizedTest
    @CsvSource({
        "--backup-url=s3://b, --backup-url requires --backup-dir",
        "--backup-dir=/b --backup-key-file=/k, --backup-key-file requires --backup-url",
        "--backup-dir=/b --backup-upload-retention=3, --backup-upload-retention requires --backup-url",
        "--backup-dir=/b --backup-url=s3://b --backup-archive=false --backup-upload-interval=5s, requires --backup-archive",
        "--backup-dir=/b --backup-url=s3://b --backup-archive --backup-upload-interval=1ms, at least 1s",
        "--backup-dir=/b --backup-url=s3://b --backup-upload-retention=-2, at least -1",
        "--backup-dir=/b --backup-url=gs://b, --backup-url: invalid URL of a bucket: expected s3://BUCKET/PREFIX"
    })
    void shouldRefuseFlagsThatWouldHaveNoEffect(String arguments, String reason) {
        assertThat(read(arguments)).isInstanceOf(Outcome.Exit.class).asString().contains(reason);
    }

    @Test
    void shouldReadUrls() throws ConfigException {
        assertThat(BucketUrl.parse("s3://b/")).isEqualTo(new BucketUrl("b", "", null, null, false, null));
        assertThat(BucketUrl.parse("s3://b//a b/ü+%/?endpoint=http://127.0.0.1:1&region=auto&ca-file=/a%26b+c"))
                .isEqualTo(new BucketUrl(
                        "b", "a b/ü+%", URI.create("http://127.0.0.1:1"), "auto", true, Path.of("/a&b+c")))
                .hasToString("s3://b/a b/ü+%");
        assertThat(BucketUrl.parse("s3://b?endpoint=https://localhost&path-style=false")
                        .pathStyle())
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "s3://, the name of a bucket",
        "s3://id:secret@b/p, AWS_SECRET_ACCESS_KEY",
        "s3://localhost:9000/b, ?endpoint=URL",
        "s3://b/../p, must not contain",
        "s3://b?key=secret, unknown parameter \"key\"",
        "s3://b?region=a&region=b, region must have one value",
        "s3://b?path-style=yes, true or false",
        "s3://b?endpoint=localhost:9000, https://HOST",
        "s3://b?endpoint=https://id:secret@localhost, https://HOST",
        "s3://b?ca-file=%, as %25"
    })
    void shouldRefuseAUrlWithoutRepeatingSecrets(String url, String reason) {
        assertThatThrownBy(() -> BucketUrl.parse(url))
                .hasMessageContaining(reason)
                .hasMessageNotContaining("secret");
    }

    @Test
    void shouldReadOrRefuseAnyUrl() {
        List<String> words =
                List.of("b", "/", "?", "&", "=", "%", "%00", "..", "endpoint=", "ca-file=", "http://", "[", " ");
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder(random.nextBoolean() ? "s3://" : "s3://b?");
            random.ints(random.nextInt(6), 0, words.size()).mapToObj(words::get).forEach(text::append);
            try {
                BucketUrl url = BucketUrl.parse(text.toString());
                assertThat(BucketUrl.parse(url.toString()).path()).isEqualTo(url.path());
            } catch (ConfigException e) {
                assertThat(e).hasMessageStartingWith("invalid URL of a bucket: ");
            }
        }
    }
}
