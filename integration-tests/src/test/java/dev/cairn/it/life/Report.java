package dev.cairn.it.life;

import dev.cairn.it.life.Observation.Acknowledged;
import dev.cairn.it.life.Observation.Event;
import dev.cairn.it.life.Observation.LockHold;
import dev.cairn.it.life.Observation.Read;
import dev.cairn.it.life.Observation.Refused;
import dev.cairn.it.life.Observation.Step;
import dev.cairn.it.life.Observation.Unknown;
import dev.cairn.it.life.Observation.View;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A program that prints the pauses of writes and the {@link Checker}'s violations, and exits with 1 if there is one.
 * Its arguments are the files with the histories of the script and of each client.
 */
final class Report {
    private static final int VIOLATIONS_SHOWN = 20;

    private Report() {}

    public static void main(String[] files) throws IOException {
        List<Transcript> histories = new ArrayList<>();
        for (String file : files) {
            Path path = Path.of(file);
            histories.add(Transcript.parse(String.valueOf(path.getFileName()), Files.readString(path)));
        }
        Transcript script = histories.get(0);
        List<Transcript> clients = histories.subList(1, histories.size());
        printPauses(script, clients);
        clients.forEach(Report::printVolume);
        List<String> violations = Checker.violations(script, clients);
        violations.stream().limit(VIOLATIONS_SHOWN).forEach(System.out::println);
        System.out.printf("%d violations%n", violations.size());
        System.exit(violations.isEmpty() ? 0 : 1);
    }

    /** The longest time between two successive acknowledgements of a client, of the times that overlap the step. */
    static long longestPauseNanos(Transcript client, Step step) {
        List<Acknowledged> writes = client.all(Acknowledged.class);
        long longest = 0;
        for (int i = 1; i < writes.size(); i++) {
            long from = writes.get(i - 1).end();
            long until = writes.get(i).end();
            if (until > step.begin() && from < step.end()) {
                longest = Math.max(longest, until - from);
            }
        }
        return longest;
    }

    private static void printPauses(Transcript script, List<Transcript> clients) {
        System.out.printf("%-16s %10s", "step", "duration");
        clients.forEach(client -> System.out.printf(" %16s", "pause of " + client.name()));
        System.out.println();
        for (Step step : script.all(Step.class)) {
            System.out.printf("%-16s %8.0f s", step.name(), (step.end() - step.begin()) / 1e9);
            clients.forEach(client -> System.out.printf(" %14.2f s", longestPauseNanos(client, step) / 1e9));
            System.out.println();
        }
    }

    private static void printVolume(Transcript client) {
        System.out.printf(
                "%s: %d writes acknowledged, %d unknown, %d refused; %d reads, %d events, %d views, %d lock holds%n",
                client.name(),
                client.all(Acknowledged.class).size(),
                client.all(Unknown.class).size(),
                client.all(Refused.class).size(),
                client.all(Read.class).size(),
                client.all(Event.class).size(),
                client.all(View.class).size(),
                client.all(LockHold.class).size());
    }
}
