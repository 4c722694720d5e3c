package dev.cairn.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PasswordFileTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {" pä'ss ", " pä'ss \n", " pä'ss \r\n\r\n", " pä'ss \r", " pä'ss \n  \n"})
    void shouldDropOnlyWhatEditorsAdd(String text) throws IOException {
        assertThat(PasswordFile.read(Files.writeString(directory.resolve("file"), text)))
                .isEqualTo(" pä'ss ");
    }

    @Test
    void shouldNameTheFileAndItsFault() throws IOException {
        assertRefused("\n".getBytes(UTF_8), "is empty");
        assertRefused("one\ntwo".getBytes(UTF_8), "has several lines");
        assertRefused("pä".getBytes(ISO_8859_1), "is not in UTF-8");
        assertRefused("secret".getBytes(UTF_16), "is not in UTF-8");
        assertRefused("secret".getBytes(UTF_16LE), "has a byte order mark or a zero byte");
        assertRefused("\uFEFFsecret".getBytes(UTF_8), "has a byte order mark");
        assertRefused("ä".repeat(37).getBytes(UTF_8), "has a password of more than 72 bytes");
        assertThatThrownBy(() -> PasswordFile.read(directory)).hasMessageContaining(directory + " cannot be read");
    }

    private void assertRefused(byte[] content, String fault) throws IOException {
        Path file = Files.write(directory.resolve("file"), content);
        assertThatThrownBy(() -> PasswordFile.read(file)).hasMessageContaining(file + " " + fault);
    }
}
