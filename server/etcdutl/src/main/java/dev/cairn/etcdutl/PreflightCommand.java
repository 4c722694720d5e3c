package dev.cairn.etcdutl;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.etcdutl.print.NoticeText;
import dev.cairn.etcdutl.print.PrintedFindings;
import dev.cairn.etcdutl.print.TextTable;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.check.Findings;
import dev.cairn.storage.check.TakeOverCheck;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.transport.tls.ClientTls;
import dev.cairn.transport.tls.PeerTls;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code etcdutl preflight}: tells whether a member of etcd will move to Cairn, and with which members. */
@Command(
        name = "preflight",
        description = {
            "Tells whether a member of etcd will move to Cairn, and with which members.",
            "Takes the server's flags, ETCD_ variables or --config-file. etcd may be running.",
            "Does not modify any file.",
            "Exits with 0 if the member will move, otherwise with 1."
        },
        mixinStandardHelpOptions = true)
final class PreflightCommand implements Callable<Integer>, CobraSyntax.ForeignFlags {
    private static final List<String> COLUMNS = List.of("ID", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "SERVER_FLAG", description = "The flags with which Cairn is to start.")
    private List<String> flags = new ArrayList<>();

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        PrintedFindings findings = new PrintedFindings(out, spec.commandLine().getErr());
        Outcome outcome = CommandLine.read(flags, System.getenv());
        if (outcome instanceof Outcome.Exit exit) {
            findings.problem(exit.reason());
        } else if (outcome instanceof Outcome.Start start) {
            check(start.config(), findings, out);
        }
        return findings.conclude("will move", "will not move") ? 0 : CommandException.FAILURE;
    }

    private static void check(ServerConfig config, PrintedFindings findings, PrintWriter out) {
        config.notices().stream()
                .filter(notice -> notice.severity() == ConfigNotice.Severity.WARN)
                .forEach(notice -> findings.fact(NoticeText.of(notice)));
        Logs.quietly(() -> {
            checkKeyFiles(config, findings);
            checkDirectory(config, findings, out);
        });
    }

    private static void checkDirectory(ServerConfig config, PrintedFindings findings, PrintWriter out) {
        try {
            EtcdDirectory etcd = TakeOverCheck.run(config, new DialledPeers(config), findings);
            findings.close();
            print(etcd, out);
        } catch (IOException | StartException e) {
            findings.problem(GoErrors.text(e));
        }
    }

    /** Automatic TLS is left out, because it would create its files. */
    private static void checkKeyFiles(ServerConfig config, Findings findings) {
        try {
            if (!config.peerAutoTls() || !config.peerCertFile().isEmpty()) {
                PeerTls.of(config);
            }
            if (!config.autoTls() || !config.certFile().isEmpty()) {
                ClientTls.of(config);
            }
            TokenProviders.open(config, new SecureRandom(), () -> 0, () -> 0);
        } catch (IOException | StartException e) {
            findings.problem(GoErrors.text(e));
        }
    }

    private static void print(EtcdDirectory etcd, PrintWriter out) {
        Cluster.View cluster = etcd.membership().cluster();
        out.println("member " + MemberIdentity.hex(etcd.identity().memberId()) + " of cluster "
                + MemberIdentity.hex(etcd.identity().clusterId()) + ", cluster version "
                + Objects.requireNonNullElse(cluster.version(), "not decided"));
        List<List<String>> rows = cluster.members().stream()
                .map(member -> List.of(
                        MemberIdentity.hex(member.id()),
                        member.name(),
                        String.join(",", member.peerUrls()),
                        String.join(",", member.clientUrls()),
                        Boolean.toString(member.learner())))
                .toList();
        TextTable.print(out, COLUMNS, rows, COLUMNS.size());
    }
}
