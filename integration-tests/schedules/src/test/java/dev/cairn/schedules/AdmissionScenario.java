package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryPlan;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.OverloadListener;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.RequestReservation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;

/**
 * Connections on different event loops wait for the same memory, and cancel some of their requests. Each of the others
 * is granted, none continues after its cancellation, and all memory returns.
 */
final class AdmissionScenario {
    private static final int CONNECTIONS = 3;
    private static final int REQUESTS = 6;

    private final Schedule schedule;
    private final PortMemory port = new PortMemory(MemoryPlan.ofHeap(64 << 20), OverloadListener.NONE);
    private final List<Integer> ended = new CopyOnWriteArrayList<>();

    AdmissionScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        List<ExecutorService> loops = new ArrayList<>();
        List<ConnectionMemory> connections = new ArrayList<>();
        for (int i = 0; i < CONNECTIONS; i++) {
            loops.add(schedule.newLoop("loop-" + i));
            connections.add(ConnectionMemory.open(port, null, loops.get(i), check -> {}, () -> {}));
        }
        long idleBytes = port.bytesTaken();
        for (int i = 0; i < REQUESTS; i++) {
            int request = i;
            int connection = schedule.below(CONNECTIONS);
            long bytes = port.requestBytesMax() / (1 + schedule.below(5));
            boolean cancels = schedule.oneIn(2);
            ExecutorService loop = loops.get(connection);
            loop.execute(() -> ask(request, connections.get(connection).toReceive(), bytes, cancels, loop));
        }
        schedule.awaitIdle();
        assertThat(ended).as("requests that ended").hasSize(REQUESTS).doesNotHaveDuplicates();
        assertThat(port.bytesTaken()).isEqualTo(idleBytes);
        loops.forEach(ExecutorService::shutdown);
    }

    private void ask(int request, RequestReservation reservation, long bytes, boolean cancels, ExecutorService loop) {
        Runnable serve = () -> {
            ended.add(request);
            loop.execute(reservation::release);
        };
        if (reservation.request(bytes, serve)) {
            serve.run();
        } else if (cancels) {
            loop.execute(() -> {
                if (reservation.isWaiting()) {
                    ended.add(request);
                }
                reservation.release();
            });
        }
    }
}
