package dev.cairn.etcdutl.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.mvccpb.KeyValue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BurstsTest implements Bursts.Printer {
    private final List<String> lines = new ArrayList<>();
    private final Bursts bursts = new Bursts(ByteString.copyFromUtf8("/"), 1, this);
    private long revision;

    @Override
    public void line(Bursts.Line line) {
        lines.add(
                "+" + line.puts() + " -" + line.deletions() + " " + line.keys().toStringUtf8());
    }

    @Override
    public void gap(long first, long last) {
        lines.add("gap");
    }

    private void commit(@Nullable Instant time, int puts, int deletions, String keys) {
        bursts.commit(new ChangeSink.Commit(
                ++revision,
                time == null ? null : new WriteTime(time, time),
                puts,
                deletions,
                ByteString.copyFromUtf8(keys),
                KeyValue.getDefaultInstance()));
    }

    @Test
    void shouldLetDeletionsStandOutFromSteadyTraffic() {
        for (int tenth = 0; tenth < 900; tenth++) {
            Instant time = Instant.ofEpochMilli(100 * tenth);
            commit(time, 1, 0, "/leases/node");
            if (tenth >= 100 && tenth < 120) {
                commit(time, 0, 1, "/secrets/shop/" + tenth % 10);
            }
        }
        bursts.end();
        assertThat(lines).containsExactly("+601 -0 /leases/node", "+0 -20 /secrets/shop/", "+299 -0 /leases/node");
    }

    @Test
    void shouldEndABurstAtTheDeletionOfItsFolder() {
        commit(Instant.EPOCH, 1, 0, "/app/config/a");
        commit(Instant.EPOCH, 0, 2, "/app/");
        commit(Instant.EPOCH, 1, 0, "/app/config/a");
        bursts.end();
        assertThat(lines).containsExactly("+1 -0 /app/config/a", "+0 -2 /app/", "+1 -0 /app/config/a");
    }

    @Test
    void shouldKeepTheOrderAroundADeletionWithoutTimes() {
        commit(null, 1, 0, "/app/a");
        commit(null, 1, 0, "/app/b");
        commit(null, 0, 2, "/app/");
        commit(null, 0, 500, "/app/");
        commit(null, 1, 0, "/app/c");
        bursts.gap(9, 10);
        assertThat(lines).containsExactly("+2 -0 /app/", "+0 -2 /app/", "+0 -500 /app/", "+1 -0 /app/c", "gap");
    }
}
