package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.testing.Seed;
import dev.cairn.testing.tls.Authority;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a certificate identifies the same user as with etcd. Method: with authentication enabled, only root may query
 * other users, but all users may query themselves. The response "not found" therefore shows that the server considers
 * the client to be the user that it queries.
 */
@Timeout(300)
class CommonNameDuelTest {
    private static final int SUBJECTS = 200;
    private static final String TAKEN = "FAILED_PRECONDITION: etcdserver: user name not found";
    private static final String REFUSED = "refused";

    @TempDir
    Path directory;

    @Test
    void shouldTakeTheLastCommonNameForTheUser() throws Exception {
        long seed = Seed.choose();
        Subjects subjects = new Subjects(new Random(seed));
        Authority authority = new Authority();
        authority.write(directory.resolve("ca"));
        Authority.Issued server = authority.issue("server", "127.0.0.1");
        Authority.write(server, directory.resolve("cert"), directory.resolve("key"));
        Authority.Issued client = authority.issue("root");
        Authority.write(client, directory.resolve("root.cert"), directory.resolve("root.key"));
        Map<String, Integer> outcomes = new HashMap<>();
        try (TlsDuel duel = TlsDuel.secure(
                directory,
                "--cert-file=" + directory.resolve("cert"),
                "--key-file=" + directory.resolve("key"),
                "--trusted-ca-file=" + directory.resolve("ca"),
                "--client-cert-auth",
                "--unsafe-no-fsync")) {
            for (String change : new String[] {"user add root:x", "user grant-role root root", "auth enable"}) {
                assertThat(duel.same(change, asked -> ctl(asked, change))).startsWith("0 ");
            }
            for (int i = 0; i < SUBJECTS; i++) {
                Subjects.Subject subject = subjects.next();
                SSLContext context = authority.context(authority.reissue(client, subject.encoded()));
                String what = Seed.replay(seed) + ", subject " + i + " " + subject.encoded();
                String outcome = duel.same(what, asked -> userGet(asked, context, subject.commonName()));
                outcomes.merge(outcome, 1, Integer::sum);
            }
            duel.check();
        }
        assertThat(outcomes).as(Seed.replay(seed)).containsOnlyKeys(TAKEN, REFUSED);
        assertThat(outcomes.get(TAKEN)).as(Seed.replay(seed)).isGreaterThan(SUBJECTS / 2);
    }

    private String ctl(ServerProcess server, String command) {
        String[] files = {
            "--endpoints=" + server.target(),
            "--cacert=" + directory.resolve("ca"),
            "--cert=" + directory.resolve("root.cert"),
            "--key=" + directory.resolve("root.key")
        };
        String[] words = command.split(" ");
        String[] all = java.util.Arrays.copyOf(files, files.length + words.length);
        System.arraycopy(words, 0, all, files.length, words.length);
        return TlsDuel.ctl(all);
    }

    private static String userGet(ServerProcess server, SSLContext context, String name) {
        JdkSslContext tls = new JdkSslContext(
                context,
                true,
                null,
                IdentityCipherSuiteFilter.INSTANCE,
                new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        "h2"),
                ClientAuth.NONE,
                null,
                false);
        try (StubClient client = StubClient.of(
                server.target(),
                builder -> builder.useTransportSecurity().sslContext(tls).directExecutor())) {
            return client.withDeadline(TlsDuel.LIMIT)
                    .auth()
                    .userGet(AuthUserGetRequest.newBuilder().setName(name).build())
                    .toString();
        } catch (StatusRuntimeException e) {
            boolean refused = e.getStatus().getCode() == Status.Code.UNAVAILABLE;
            return refused ? REFUSED : String.valueOf(e.getMessage());
        }
    }
}
