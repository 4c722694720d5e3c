package dev.cairn.it.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.life.Observation.Step;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Doctors a valid history in one place at a time, and expects the checker to name the broken promise. */
class CheckerTest {
    /** The restore of revision 12 undoes go-3, and go-4 of which only a read knows. */
    private static final String SCRIPT = """
            restore 12
            stored go-0@10 go-1@11 go-2@12 go-5@2000000001 go-6@2000000002
            """;

    private static final String CLIENT = """
            watch 9
            write 10 11 go-0@10
            unknown go-1
            write 20 21 go-2@12
            write 30 31 go-3@13
            unknown go-4
            event go-0@10
            event go-1@11
            event go-2@12
            event go-3@13
            view 11 go-0@10 go-1@11
            read 32 33 13 go-0@10 go-1@11 go-2@12 go-3@13
            read 40 41 14 go-1@11 go-2@12 go-3@13 go-4@14
            hold 10 20 5
            ended COMPACTED
            watch 2000000000
            view 2000000000 go-0@10 go-1@11 go-2@12
            write 80 81 go-5@2000000001
            write 90 91 go-6@2000000002
            refused go-7
            event go-5@2000000001
            event go-6@2000000002
            view 2000000002 go-0@10 go-5@2000000001 go-6@2000000002
            hold 80 90 2000000003
            stopped
            """;

    @Test
    void shouldAcceptAValidHistory() {
        assertThat(violations(SCRIPT, CLIENT)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ' go-2@12'       | ''                     | go-2@12 is lost
            ' go-1@11'       | ''                     | go-1@11 is lost
            go-2@12          | go-2@12 go-3@13        | go-3@13 has survived the restore
            go-2@12          | go-2@12 go-7@2000000009 | was refused or never sent
            go-1@11          | go-1@9                 | took effect twice
            restore 12       | restore 13             | go-3@13 is lost
            restore 12       | restore 11             | go-2@12 has survived the restore
            restore 12       | restore 14             | had no write to undo
            """)
    void shouldRejectADoctoredStore(String valid, String doctored, String violation) {
        assertThat(violations(SCRIPT.replace(valid, doctored), CLIENT)).anyMatch(each -> each.contains(violation));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            write 30 31 go-3@13 | write 30 31 go-3@12                   | two writes have one revision
            write 10 11 .*      | write 22 23 go-0@10                   | is stale
            read 32 .*          | read 32 33 12 go-0@10 go-1@11 go-2@12 | is stale
            read 32 .*          | read 32 33 13 go-0@10 go-1@11 go-2@12 | but that revision has
            event go-1@11       | ''                                    | missed go-1@11
            event go-3@13       | event go-2@12                         | repeated go-2@12
            event go-6.*        | ''                                    | the watch of go has stopped
            ended .*\\nwatch .* | ''                                    | without reporting the restore
            ended .*            | ended DENIED                          | ended as DENIED
            event go-1@11       | 'ended COMPACTED\nwatch 11'           | without a restore
            view 2000000000 .*  | $0 go-3@13                            | but that revision has
            view 2000000000 .*  | view 10 go-0@10                       | went back
            view 2000000002 .*  | ''                                    | the cache of go has stopped
            hold 80           | hold 19                             | two holders
            2000000003          | 5                                     | did not grow
            hold .*           | ''                                    | has recorded no LockHold
            """)
    void shouldRejectADoctoredClient(String pattern, String replacement, String violation) {
        String doctored = CLIENT.replaceAll(pattern, replacement).replaceAll("\n+", "\n");
        assertThat(violations(SCRIPT, doctored)).anyMatch(each -> each.contains(violation));
    }

    @Test
    void shouldCountAPauseInEachStepThatItOverlaps() {
        Transcript client = Transcript.parse("go", CLIENT);
        assertThat(Report.longestPauseNanos(client, new Step(0, 30, "before"))).isEqualTo(10);
        assertThat(Report.longestPauseNanos(client, new Step(40, 50, "within"))).isEqualTo(50);
        assertThat(Report.longestPauseNanos(client, new Step(70, 99, "after"))).isEqualTo(50);
    }

    private static List<String> violations(String script, String client) {
        return Checker.violations(Transcript.parse("script", script), List.of(Transcript.parse("go", client)));
    }
}
