package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.membership.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScrapeTargetsTest {
    private static Member member(long id, String host, boolean started) {
        return new Member(
                id,
                List.of("https://" + host + ":" + id),
                false,
                started ? "m" + id : "",
                started ? List.of("https://" + host + ":2" + id) : List.of());
    }

    @Test
    void shouldUseClientUrlsOnlyForStartedMembersThatShareAHost() {
        List<Member> members = List.of(
                member(1, "[::1]", true), member(2, "[::1]", false), member(3, "b", true), member(4, "b", true));
        assertThat(ScrapeTargets.json(members, 81).replace("\"", ""))
                .isEqualTo(
                        "[{targets:[[::1]:81]},{targets:[b:23],labels:{__scheme__:https}},{targets:[b:24],labels:{__scheme__:https}}]");
    }
}
