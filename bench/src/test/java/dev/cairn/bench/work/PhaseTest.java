package dev.cairn.bench.work;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.CollectorLog.Pause;
import dev.cairn.bench.work.Phase.Reading;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The figures of two members during a load of two seconds. */
class PhaseTest {
    private static final Kubeload.Result CLIENTS =
            new Kubeload.Result(JsonParser.parseString("{\"updates\": 500}").getAsJsonObject());
    private static final List<Reading> READINGS = List.of(
            new Reading(1000, List.of(10.0, 20.0), 300),
            new Reading(2000, List.of(11.0, 20.25), 100),
            new Reading(3000, List.of(11.25, 20.75), 200));

    @Test
    void shouldCountOnlyWhatHappensDuringTheLoad() {
        List<Pause> pauses = List.of(
                new Pause(999, 90, true),
                new Pause(1500, 30, true),
                new Pause(2500, 5, false),
                new Pause(3001, 80, true));
        Phase phase = new Phase(CLIENTS, READINGS, Optional.of(pauses));
        assertThat(phase.cpuMillisPer("updates")).isEqualTo(4);
        assertThat(phase.millicores()).isEqualTo(1000);
        assertThat(phase.anonymousMebibytes()).isEqualTo(300);
        assertThat(phase.longestPauseMillis()).isEqualTo(30);
        assertThat(phase.fullCollections()).isEqualTo(1);

        Phase secondHalf = phase.part(1, 2);
        assertThat(secondHalf.millicores()).isEqualTo(750);
        assertThat(secondHalf.cores()).isEqualTo(0.5);
        assertThat(secondHalf.anonymousMebibytes()).isEqualTo(200);
        assertThat(secondHalf.longestPauseMillis()).isEqualTo(5);
        assertThat(secondHalf.fullCollections()).isZero();
    }

    @Test
    void shouldHaveNoPausesForEtcd() {
        Phase phase = new Phase(CLIENTS, READINGS, Optional.empty());
        assertThat(phase.longestPauseMillis()).isNaN();
        assertThat(phase.fullCollections()).isNaN();
    }
}
