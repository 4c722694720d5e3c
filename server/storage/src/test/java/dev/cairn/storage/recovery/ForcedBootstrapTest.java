package dev.cairn.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Forced starts of one member. */
@Timeout(60)
class ForcedBootstrapTest {
    private static final MemberIdentity IDENTITY = new MemberIdentity(0xc1, 1);

    @TempDir
    Path log;

    /** Returns the bootstrap ID afterwards; 0 for none. */
    private long force() throws IOException {
        new ForcedBootstrap(log).supersede(IDENTITY, List.of(), 7);
        DirectoryIdFile.Content content = DirectoryIdFile.read(log, IDENTITY);
        return content == null ? 0 : content.ids().bootstrapId();
    }

    @Test
    void shouldBootstrapAnewAndLinkToTheEarliestBackups() throws IOException {
        DirectoryIdFile.rebootstrap(log, IDENTITY, 0xf1);
        assertThat(List.of(0L, 0xf1L, force(), force())).doesNotHaveDuplicates();
        assertThat(Objects.requireNonNull(BackupLink.load(log)).directory())
                .isEqualTo(BackupLink.directoryOf(0xc1, 0xf1));
    }

    @Test
    void shouldKeepTheLinkOfADirectoryThatWasJustRestored() throws IOException {
        BackupLink restored =
                new BackupLink(BackupLink.Kind.RESTORED, BackupLink.directoryOf(0xc1, 0xf1), Instant.EPOCH, 7);
        restored.store(log);
        assertThat(force()).isZero();
        assertThat(BackupLink.load(log)).isEqualTo(restored);
    }
}
