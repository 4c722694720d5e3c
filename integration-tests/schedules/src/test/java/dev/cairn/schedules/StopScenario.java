package dev.cairn.schedules;

import dev.cairn.proto.EtcdError;

/** Proposals, reads and requests to the Raft core arrive while the member stops. Each gets exactly one answer. */
final class StopScenario {
    private final Schedule schedule;

    StopScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        SoleVoter member = new SoleVoter(schedule);
        if (schedule.oneIn(2)) {
            member.addLearner();
        }
        schedule.start("writer", () -> member.put("a", 1));
        schedule.start("reader", () -> member.read("a"));
        schedule.start("watchdog", member::abandonRead);
        schedule.start("renewal", () -> member.awaitConfirmation("a"));
        schedule.start("operator", () -> member.control.status(member.answers.expect("status", status -> {})));
        member.stop();
        schedule.awaitIdle();
        member.answers.checkAll(EtcdError.STOPPED);
        member.endThreads();
    }
}
