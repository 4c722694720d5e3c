package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PermissionFenceTest {
    private static final long PEER = 2;

    private final AtomicBoolean hasRestrictedUser = new AtomicBoolean(true);
    private final PermissionFence fence = new PermissionFence(hasRestrictedUser::get);

    @ParameterizedTest
    @CsvSource({
        "3.4.23, true",
        "3.5.9, true",
        "3.5.29, true",
        "3.5.30, false",
        "3.5.100, false",
        "3.6.0-rc.1, true",
        "3.6.10, true",
        "3.6.11, false",
        "3.7.0, false",
        "3.10.0, false",
        "unknown, false"
    })
    void shouldExcludeOnlyReleasesThatSkipChecks(String release, boolean excluded) {
        fence.report(PEER, release);

        assertThat(fence.excludes(PEER)).isEqualTo(excluded);
        assertThat(fence.excludes(PEER + 1)).isFalse();
    }

    @Test
    void shouldExcludeFromTheFirstRestrictedUserUntilTheUpgrade() {
        hasRestrictedUser.set(false);
        fence.report(PEER, "3.5.9");
        assertThat(fence.excludes(PEER)).isFalse();

        hasRestrictedUser.set(true);
        assertThat(fence.excludes(PEER)).isTrue();

        fence.report(PEER, "3.5.30");
        assertThat(fence.excludes(PEER)).isFalse();
    }
}
