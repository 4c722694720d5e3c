package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The requests of a scenario and how often each was answered. Any thread may use it, because only one runs at a time; a
 * lock would add steps to the schedule.
 */
final class Answers {
    private final List<String> asked = new ArrayList<>();
    private final List<String> answered = new ArrayList<>();
    private final List<EtcdError> errors = new ArrayList<>();

    <T> Completion<T> expect(String request, Consumer<T> check) {
        asked.add(request);
        return Completion.of(
                value -> {
                    answered.add(request);
                    check.accept(value);
                },
                error -> {
                    answered.add(request);
                    errors.add(error);
                });
    }

    /** Like {@link #expect}, for a request whose client has given up. */
    <T> Completion<T> expectAbandoned(String request) {
        asked.add(request);
        return Completion.of(value -> answered.add(request), error -> answered.add(request), () -> true);
    }

    /** Checks that each request has exactly one answer, and that there are no other errors than these. */
    void checkAll(EtcdError... allowed) {
        assertThat(answered).as("answers").containsExactlyInAnyOrderElementsOf(asked);
        assertThat(errors).as("errors").allMatch(List.of(allowed)::contains);
    }
}
