package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.raft.message.Entry;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Clients propose, read and renew while the loops move to separate threads, and afterwards, when every thread with
 * input runs the Raft loop. Meanwhile the log's helper prepares segments.
 */
final class LoopsScenario {
    /** Two such values fill a segment. */
    private static final int LARGE_VALUE_BYTES = 2500;

    private final Schedule schedule;

    LoopsScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        SoleVoter member = new SoleVoter(schedule);
        member.addLearner();
        if (schedule.oneIn(2)) {
            schedule.awaitIdle();
        }
        for (String client : List.of("a", "b")) {
            int valueBytes = schedule.oneIn(2) ? 1 : LARGE_VALUE_BYTES;
            int requests = 1 + schedule.below(7);
            schedule.start(client, () -> {
                if ((requests & 1) != 0) {
                    member.put(client, valueBytes);
                }
                if ((requests & 2) != 0) {
                    member.read(client);
                }
                if ((requests & 4) != 0) {
                    member.put(client + client, valueBytes);
                }
            });
        }
        if (schedule.oneIn(2)) {
            schedule.start("renewal", () -> {
                member.put("c", 1);
                member.awaitConfirmation("c");
            });
        }
        schedule.awaitIdle();
        member.answers.checkAll();
        member.stop();
        member.endThreads();
        assertThat(indexesInLog(member)).as("entries in the log").hasSize((int) member.status.appliedIndex());
    }

    private static List<Long> indexesInLog(SoleVoter member) throws IOException {
        List<Long> indexes = new ArrayList<>();
        try (WalReader reader = WalReader.open(member.walDirectory, 0, 0)) {
            reader.read(new EntrySink() {
                @Override
                public void entry(Entry entry) {
                    indexes.add(entry.index());
                }

                @Override
                public void restart() {
                    indexes.clear();
                }
            });
        }
        return indexes;
    }
}
