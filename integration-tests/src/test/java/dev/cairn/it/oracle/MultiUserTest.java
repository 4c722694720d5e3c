package dev.cairn.it.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.cairn.it.kit.ServerPair;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: permissions are enforced like in etcd, with the same responses. Method: generated calls of several users are
 * sent to both servers, mixed with changes of users, roles and permissions; every response is compared.
 *
 * <p>{@code -Dcairn.seed=N} runs only that seed, {@code -Dcairn.calls=N} changes the number of calls of a run,
 * {@code -Dcairn.fresh=N} adds new seeds.
 */
@Timeout(300)
class MultiUserTest {
    private static final int CALLS = Integer.getInteger("cairn.calls", 1_500);
    private static final List<Long> FIXED_SEEDS = List.of(1L, 2L, 3L);
    private static final long TOKENS_SEED = 4L;

    private static final Set<String> EXERCISED = new TreeSet<>();

    @TempDir
    Path directory;

    /** Verifies the entries for this test in the coverage table. */
    @AfterAll
    static void shouldExerciseWhatTheTableSays() throws IOException {
        if (Long.getLong("cairn.seed") == null) {
            ApiCoverage.read().verify(MultiUserTest.class, EXERCISED);
        }
    }

    static LongStream seeds() {
        return Seed.of(FIXED_SEEDS, 0);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldTreatUsersAsEtcdDoes(long seed) {
        run(seed, "--auth-token=simple");
    }

    /** Signed tokens contain the auth revision at which they were issued. */
    @Test
    void shouldTreatSignedTokensAsEtcdDoes() throws Exception {
        Path key = Files.write(
                directory.resolve("secret"), "not very secret".repeat(4).getBytes(StandardCharsets.UTF_8));
        run(Long.getLong("cairn.seed", TOKENS_SEED), "--auth-token=jwt,priv-key=" + key + ",sign-method=HS256,ttl=10m");
    }

    /** Compares the responses of a program with those of etcd; returns the fields and errors that they contained. */
    static FieldCensus compare(
            Path ours, Path directory, long seed, int calls, UnaryOperator<Message> fault, String tokens) {
        String replay = "-Dtest=MultiUserTest -Dcairn.seed=" + seed + " -Dcairn.calls=" + calls;
        try (ServerPair servers = ServerPair.start(ours, directory, "--bcrypt-cost=4", tokens);
                MultiUserRun run =
                        new MultiUserRun(seed, replay, servers.ours(), servers.real(), fault, tokens.contains("jwt"))) {
            try {
                run.run(calls);
            } catch (AssertionError e) {
                throw new AssertionError(e.getMessage() + "\n" + servers.logTails(), e.getCause());
            }
            // These check the generator. With a new seed, few calls may be refused by chance.
            if (FIXED_SEEDS.contains(seed) || seed == TOKENS_SEED) {
                assertThat(run.refused()).as("refused calls").isGreaterThan(calls / 20);
                assertThat(run.permitted()).as("permitted calls").isGreaterThan(calls / 4);
            }
            return run.census();
        }
    }

    private void run(long seed, String tokens) {
        compare(Programs.ours(), directory, seed, CALLS, UnaryOperator.identity(), tokens)
                .addTo(EXERCISED);
    }
}
