package dev.cairn.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.authpb.Permission;
import java.util.List;
import org.junit.jupiter.api.Test;

class GrantRuleTest {
    private static final Permission KEY = permission(Permission.Type.READWRITE, "");
    private static final Permission PREFIX = permission(Permission.Type.READWRITE, "/apq");
    private static final Permission NARROWED = permission(Permission.Type.READ, "/apq");

    @Test
    void shouldDifferOnlyBehindAnotherPermissionWithTheSameKey() {
        for (GrantRule rule : GrantRule.values()) {
            assertThat(rule.apply(List.of(PREFIX, KEY), NARROWED)).containsExactly(NARROWED, KEY);
        }
        assertThat(GrantRule.ETCD.apply(List.of(KEY, PREFIX), NARROWED)).containsExactly(KEY, PREFIX, NARROWED);
        assertThat(GrantRule.REPLACING.apply(List.of(KEY, PREFIX), NARROWED)).containsExactly(KEY, NARROWED);
    }

    /** A needless revocation would end the watchers of the role's users. */
    @Test
    void shouldAskForARevocationOnlyIfARightWouldStay() {
        assertThat(GrantRule.ETCD.leavesOtherRights(List.of(KEY, PREFIX), NARROWED))
                .isTrue();
        assertThat(GrantRule.REPLACING.leavesOtherRights(List.of(KEY, NARROWED, PREFIX), NARROWED))
                .isTrue();

        assertThat(GrantRule.ETCD.leavesOtherRights(List.of(PREFIX, KEY), NARROWED))
                .isFalse();
        assertThat(GrantRule.ETCD.leavesOtherRights(List.of(KEY, NARROWED), NARROWED))
                .isFalse();
        assertThat(GrantRule.ETCD.leavesOtherRights(List.of(KEY, NARROWED), PREFIX))
                .isFalse();
        assertThat(GrantRule.REPLACING.leavesOtherRights(List.of(KEY, PREFIX), NARROWED))
                .isFalse();
    }

    private static Permission permission(Permission.Type type, String end) {
        return Permission.newBuilder()
                .setPermType(type)
                .setKey(ByteString.copyFromUtf8("/app"))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .build();
    }
}
