package dev.cairn.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.operations.Hosts.Host;
import dev.cairn.it.parallel.Parallel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Takes the procedures of the guide and of the runbooks in random order, as they are printed, while an application
 * writes. After each, no acknowledged write is missing, the backups verify, and the doctor asks for nothing but what
 * the restarts explain. Confined to one thread.
 */
final class GuideProcedures {
    private static final int FIRST_ADDRESS = 20;

    /** It reads its certificates and the list of members for each write, as an application that is kept up to date. */
    private static final String WRITER = """
            cat >write <<'END'
            export ETCDCTL_CACERT=~/app/ca.crt ETCDCTL_CERT=~/app/client.crt ETCDCTL_KEY=~/app/client.key
            ETCDCTL_ENDPOINTS=$(cat ~/endpoints) exec etcdctl "$@"
            END
            cp -r etcd-ca/app .
            cat >writer <<'END'
            for n in $(seq 100000); do bash ~/write put /app/written/$n x && echo /app/written/$n >>~/written; sleep 0.5; done
            END
            systemd-run --setenv=HOME=/root bash /root/writer
            """;

    /** What a restart leaves behind for up to ten minutes, and what a machine that runs four hosts deserves. */
    private static final Pattern EXPLAINED =
            Pattern.compile(".*\\[(unstable-contact|frequent-elections|member-starved)]");

    private final Host admin;
    private final IntFunction<Host> boot;
    private final String configuration;
    private final RunbookPage guide;
    private final RunbookPage runbooks;
    private final List<Node> members = new ArrayList<>();

    /** The last number that an address has got. */
    private int lastAddress = FIRST_ADDRESS;

    /** The name is "m" and the number. */
    private record Node(Host host, int number, int address) {
        /** Puts this member in the place of the page's example. */
        String in(String commands, int example) {
            return commands.replace("m" + example, "m" + number)
                    .replaceAll("10\\.0\\.0\\." + example + "\\b", Hosts.SUBNET + address);
        }
    }

    /** @param configuration the guide's commands that configure m1 */
    GuideProcedures(Host admin, List<Host> hosts, IntFunction<Host> boot, String configuration) throws IOException {
        this.admin = admin;
        this.boot = boot;
        this.configuration = configuration;
        guide = RunbookPage.read(ProductionGuideTest.PAGE);
        runbooks = RunbookPage.read();
        hosts.forEach(host -> members.add(new Node(host, members.size() + 1, members.size() + 1)));
    }

    void take(Random random, int count) {
        Map<String, Runnable> procedures = new TreeMap<>(Map.of(
                "move to a new machine", this::move,
                "change an address", this::changeAddress,
                "renew the certificates", this::renewAll,
                "change the CAs", this::changeAuthorities,
                "upgrade", this::upgrade,
                "replace a member", this::replace,
                "lose the quorum", this::loseQuorum,
                "restore", this::restore));
        tellEndpoints();
        admin.shell(WRITER);
        List<String> due = new ArrayList<>();
        for (int step = 0; step < count; step++) {
            if (due.isEmpty()) {
                due.addAll(procedures.keySet());
                Collections.shuffle(due, random);
            }
            String name = due.removeLast();
            Collections.shuffle(members, random);
            System.out.println("procedure: " + name + ", beginning with m"
                    + members.getFirst().number());
            members.forEach(member -> member.host().shell(". ~/etcd.sh"));
            Objects.requireNonNull(procedures.get(name)).run();
            check();
        }
    }

    private static List<String> blocks(RunbookPage page, String section) {
        return Objects.requireNonNull(page.sections().get(section));
    }

    private Host first() {
        return members.getFirst().host();
    }

    private void move() {
        lastAddress++;
        Node added = new Node(boot.apply(lastAddress), lastAddress, lastAddress);
        List<String> steps = blocks(guide, "add-a-member");
        admin.shell(added.in(steps.get(0), 4));
        first().shell(added.in(steps.get(1), 4));

        added.host()
                .shell(configuration
                        .replaceFirst("NAME=m1 .*", added.in("NAME=m1 ADDRESS=10.0.0.1", 1))
                        .replaceFirst("MEMBERS=.*", "MEMBERS=" + initialCluster()));
        added.host().shell(steps.get(2));
        members.add(added);
        tellEndpoints();
        members.removeFirst().host().shell(guide.commands("remove-a-member"));
    }

    private void changeAddress() {
        Node old = members.getFirst();
        lastAddress++;
        List<String> steps = blocks(guide, "change-a-member's-address").stream()
                .map(step -> old.in(step, 3).replace("10.0.0.13", Hosts.SUBNET + lastAddress))
                .toList();
        admin.shell(steps.get(0));
        old.host().shell(steps.get(1));
        old.host()
                .shell(
                        "ip address flush dev link0; ip address add %s%d/24 dev link0 scope global; ln -s %s%d /hosts/%s%d"
                                .formatted(
                                        Hosts.SUBNET,
                                        lastAddress,
                                        Hosts.SUBNET,
                                        old.address(),
                                        Hosts.SUBNET,
                                        lastAddress));
        old.host().shell(steps.get(2));
        members.set(0, new Node(old.host(), old.number(), lastAddress));
    }

    private void renewAll() {
        List<String> steps = blocks(guide, "renew-the-certificates");
        for (Node member : members) {
            admin.shell(member.in(steps.get(0), 2));
            member.host().shell(steps.get(1));
        }
        admin.shell("cd ~/etcd-ca && ./issue app && cp app/* ~/app");
    }

    private void changeAuthorities() {
        for (String step : blocks(guide, "change-the-cas")) {
            admin.shell(step);
            renewAll();
        }
    }

    /** The same package stands for a newer one. */
    private void upgrade() {
        members.forEach(member -> member.host()
                .shell("echo 'APT::Get::ReInstall true;' >/etc/apt/apt.conf\n" + guide.commands("upgrade")));
    }

    private void replace() {
        loseDisk(first());
        first().shell(runbooks.commands("replace-a-member"));
        awaitVoters();
    }

    private void awaitVoters() {
        ProductionGuideTest.eventually(
                () -> assertThat(first().shell("etcdctl member list")).doesNotContain("true"));
    }

    private static void loseDisk(Host host) {
        host.shell("systemctl kill --signal=KILL etcd; systemctl stop etcd; rm -rf /var/lib/etcd/*");
    }

    /** The survivor may lack the last writes, unless the application pauses first. */
    private void loseQuorum() {
        pauseWriter();
        members.subList(1, members.size()).forEach(member -> loseDisk(member.host()));
        List<String> steps = blocks(runbooks, RunbookPage.FROM_SURVIVORS);
        first().shell(String.join("", steps.subList(0, 3)));
        members.subList(1, members.size()).forEach(member -> member.host().shell(steps.get(3)));
        awaitVoters();
        admin.shell("systemctl kill --signal=CONT 'run-*.service'");
    }

    /** A restore discards the writes after its point, so the application pauses. */
    private void restore() {
        pauseWriter();
        List<String> steps = blocks(runbooks, RunbookPage.TO_A_POINT);
        onEach(guide.commands("restore-a-point-in-time"));
        first().shell("TIME=latest\n" + steps.get(0) + steps.get(1));
        onEach(steps.get(2));
        // The page asks for this flag after a change of the members.
        onEach(steps.get(3).strip() + (lastAddress == FIRST_ADDRESS ? "" : " --initial-cluster=" + initialCluster()));
        onEach(steps.get(4));
        first().shell(steps.get(5) + "rm $POINT");
        admin.shell("systemctl kill --signal=CONT 'run-*.service'");
    }

    private String initialCluster() {
        return members.stream()
                .map(member -> member.in("m1=https://10.0.0.1:2380", 1))
                .collect(Collectors.joining(","));
    }

    /** Returns when all members and the backups have the last acknowledged write. */
    private void pauseWriter() {
        admin.shell("systemctl kill --kill-whom=main --signal=STOP 'run-*.service'");
        String revision = first().shell(
                        "etcdutl member wait >/dev/null; etcdctl get any -w fields | sed -n 's/^.Revision. : //p'");
        ProductionGuideTest.eventually(
                () -> first().shell("etcdutl backup verify /mnt/backups/etcd --to-revision=" + revision));
    }

    private void onEach(String commands) {
        Parallel.forEach(members, member -> member.host().shell(commands));
    }

    private void tellEndpoints() {
        admin.shell(members.stream()
                .map(member -> member.in("https://10.0.0.1:2379", 1))
                .collect(Collectors.joining(",", "echo ", " >endpoints")));
    }

    private void check() {
        tellEndpoints();
        assertThat(first().shell(". ~/etcd.sh; etcdutl member wait").lines())
                .hasSize(3)
                .allMatch(line -> line.endsWith(" serves."));
        long before = admin.shell("touch written; cat written").lines().count();
        ProductionGuideTest.eventually(
                () -> assertThat(admin.shell("cat written").lines().count()).isGreaterThan(before));
        List<String> acknowledged = admin.shell("cat written").lines().toList();
        assertThat(first().shell("etcdctl get /app/written/ --prefix --keys-only")
                        .lines())
                .containsAll(acknowledged);
        ProductionGuideTest.eventually(() -> first().shell("etcdutl backup verify /mnt/backups/etcd --max-age 10m"));
        ProductionGuideTest.eventually(() -> {
            String diagnosis = first().run("etcdutl doctor").out();
            assertThat(diagnosis.lines().filter(line -> line.matches("(WARNING|CRITICAL): .*")))
                    .as(diagnosis)
                    .allMatch(EXPLAINED.asMatchPredicate());
            assertThat(diagnosis.lines().filter(line -> line.contains("healthy │ Cairn ")))
                    .as(diagnosis)
                    .hasSize(3);
        });
    }
}
