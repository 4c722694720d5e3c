package dev.cairn.etcdutl.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.text.ParseException;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TypedTimeTest {
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2027-01-10T12:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            now | 2027-01-10T11:00:00Z
            10m | 2027-01-10T10:50:00Z
            -1h30m | 2027-01-10T09:30:00Z
            2 hours ago | 2027-01-10T09:00:00Z
            5 min ago | 2027-01-10T10:55:00Z
            1d 2h | 2027-01-09T09:00:00Z
            3 days | 2027-01-07T11:00:00Z
            9:05 | 2027-01-10T08:05:00Z
            Yesterday 23:59:30 | 2027-01-09T22:59:30Z
            yesterday | 2027-01-08T23:00:00Z
            2027-01-09 | 2027-01-08T23:00:00Z
            2027-01-09 14:05 UTC | 2027-01-09T14:05:00Z
            2027-01-09T14:05:30.123456789Z | 2027-01-09T14:05:30.123456789Z
            2027-01-09T14:05:30,5-05:00 | 2027-01-09T19:05:30.5Z
            2026-10-25 02:30 +0100 | 2026-10-25T01:30:00Z
            """)
    void shouldReadWhatPeopleType(String typed, Instant expected) throws ParseException {
        assertThat(TypedTime.parse(typed, NOW)).isEqualTo(expected);
        assertThat(TypedTime.parse(TypedTime.text(expected), NOW)).isEqualTo(expected.truncatedTo(ChronoUnit.MILLIS));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "41",
                "ago",
                "z",
                "25:00",
                "2027-02-30",
                "1.2.3h",
                "10/01/2027",
                "2026-10-25 02:30",
                "2026-03-29 02:30"
            })
    void shouldRefuseWhatIsNoTimeOrTwo(String typed) {
        assertThatThrownBy(() -> TypedTime.parse(typed, NOW)).isInstanceOf(ParseException.class);
    }
}
