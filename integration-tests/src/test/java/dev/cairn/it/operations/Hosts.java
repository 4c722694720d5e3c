package dev.cairn.it.operations;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Debian machines that run the real systemd, as containers of podman. Each has its own root, a writable view of this
 * machine's {@code /usr}, and a network namespace. Their links meet at a bridge in the namespace of the first, and
 * there is no route out. Their addresses are loopback addresses all the same, so that no mistake can dial another
 * machine.
 *
 * <p>Needs root. Confined to one thread, but the hosts may run commands at the same time.
 */
final class Hosts implements AutoCloseable {
    /** The first three numbers of each address. */
    static final String SUBNET = "127.0.10.";

    static final Duration LIMIT = Duration.ofMinutes(3);

    /** Podman would have to raise its default limits, which a nested machine may not allow. */
    private static final String CONFIGURATION = """
            [containers]
            default_ulimits = []
            cgroups = "no-conmon"
            log_driver = "k8s-file"
            [engine]
            runtime = "runc"
            cgroup_manager = "cgroupfs"
            events_logger = "none"
            """;

    private static final String NEW_ROOT = """
            mkdir -p etc/default etc/cron.d etc/systemd/system var/lib var/log var/cache root usr .overlay
            install -d -m 1777 var/tmp
            for name in bin lib lib64 sbin; do ln -s usr/$name $name; done
            cp -a /etc/alternatives /etc/os-release /etc/login.defs etc
            install -D -m 644 /etc/ssl/openssl.cnf etc/ssl/openssl.cnf
            mkdir -p etc/apt var/lib/dpkg/info var/lib/dpkg/updates var/log/apt
            # Of the packages in /usr, dpkg needs to know only those that others depend on.
            dpkg-query --status libc6 passwd | grep -E '^(Package|Status|Architecture|Version|$)' >var/lib/dpkg/status            # A build machine may forbid packages to restart services. This device hides its file in the overlay.
            mkdir usr/sbin; mknod usr/sbin/policy-rc.d c 0 0
            echo root:x:0:0::/root:/bin/bash >etc/passwd
            echo root:x:0: >etc/group
            systemd-id128 new >etc/machine-id
            """;

    /** The hosts have no SSH server. This copies to and from the same places through their shared view of the roots. */
    private static final String SCP = """
            #!/bin/sh
            exec cp $(printf '%s\\n' "$@" | sed -E 's|^root@(.*):$|root@\\1:/root|; s|^root@(.*):|/hosts/\\1|')
            """;

    /** Keeps the variables of a host's shell from one call to the next, as a terminal that stays open does. */
    private static final String TERMINAL = """
            builtin_names=$(compgen -v; echo builtin_names BASH_REMATCH FUNCNAME PIPESTATUS | tr ' ' '\\n')
            [ ! -f /run/variables ] || . /run/variables
            trap 'for v in $(compgen -v | grep -vxF "$builtin_names"); do declare -p $v; done >/run/variables' EXIT
            """;

    private final Path directory;
    private final List<Host> hosts = new ArrayList<>();

    /** @param directory a short path, because podman puts sockets there */
    Hosts(Path directory) throws IOException {
        Programs.installed("podman", "the package podman");
        Programs.installed("systemctl", "the package systemd");
        Programs.installed("apt-get", "Debian");
        this.directory = directory;
        Files.writeString(directory.resolve("containers.conf"), CONFIGURATION);
        Files.createDirectory(directory.resolve("volume"));
        Files.createDirectory(directory.resolve("hosts"));
    }

    /**
     * Boots a host whose address ends in this number. All hosts share {@code /mnt/backups}.
     *
     * @param mounts further volumes, in podman's syntax
     */
    Host boot(int number, List<String> mounts) throws IOException {
        Path root = Files.createDirectory(directory.resolve("hosts").resolve(SUBNET + number));
        Command.start(List.of("sh", "-ec", NEW_ROOT), Map.of(), root)
                .await(LIMIT)
                .success();
        Host host = new Host("host" + number);
        hosts.add(host);
        List<String> run = new ArrayList<>(List.of("run", "--detach", "--name=" + host.name, "--network=none"));
        // The units isolate their services with mounts.
        run.addAll(List.of("--systemd=always", "--cap-add=SYS_ADMIN,NET_ADMIN"));
        run.add("--volume=/usr:/usr:O,upperdir=%1$s/usr,workdir=%1$s/.overlay".formatted(root));
        run.add("--volume=" + directory.resolve("volume") + ":/mnt/backups");
        run.add("--volume=" + directory.resolve("hosts") + ":/hosts");
        mounts.forEach(mount -> run.add("--volume=" + mount));
        run.addAll(List.of("--rootfs", root.toString(), "/usr/lib/systemd/systemd", "--unit=basic.target"));
        podman(run).success();
        connect(host);
        host.shell("""
                ip address add %s/24 dev link0 scope global
                ip link set link0 up
                cat >/usr/local/bin/scp <<'END'
                %sEND
                chmod +x /usr/local/bin/scp
                until systemctl --quiet is-active basic.target; do sleep 0.1; done
                """.formatted(SUBNET + number, SCP));
        return host;
    }

    private void connect(Host host) {
        Host hub = hosts.get(0);
        if (host.equals(hub)) {
            host.shell("ip link add link0 type bridge");
        } else {
            inNetworkOf(
                    hub,
                    "ip link add %1$s up master link0 type veth peer name link0 netns %2$s"
                            .formatted(host.name, pid(host)));
        }
        inNetworkOf(host, """
                ip address delete 127.0.0.1/8 dev lo
                ip address add 127.0.0.1/32 dev lo
                echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
                """);
    }

    /** Unlike a host's own shell, this one can name other hosts' processes, and write to {@code /proc/sys}. */
    private void inNetworkOf(Host host, String commands) {
        Command.run(List.of("nsenter", "--net", "--target", pid(host), "sh", "-ec", commands), LIMIT)
                .success();
    }

    private String pid(Host host) {
        return podman(List.of("inspect", "--format={{.State.Pid}}", host.name))
                .success()
                .strip();
    }

    private Command.Result podman(List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("podman", "--storage-driver=vfs"));
        List.of("root", "runroot", "tmpdir", "network-config-dir")
                .forEach(option -> command.add("--" + option + "=" + directory.resolve(option)));
        command.addAll(arguments);
        return Command.start(
                        command,
                        Map.of(
                                "CONTAINERS_CONF",
                                directory.resolve("containers.conf").toString()),
                        directory)
                .input("")
                .await(LIMIT);
    }

    @Override
    public void close() {
        podman(List.of("rm", "--all", "--force", "--time=0")).success();
    }

    /** One machine, with one terminal of root. Confined to one thread at a time. */
    final class Host {
        private final String name;

        private Host(String name) {
            this.name = name;
        }

        /** Runs commands in the home directory, until the first that fails. */
        Command.Result run(String commands) {
            return podman(List.of("exec", "--workdir=/root", name, "bash", "-ec", TERMINAL + commands));
        }

        /** Returns what the commands print on both outputs. A failure shows the end of the host's journal. */
        String shell(String commands) {
            Command.Result result = run("exec 2>&1\n" + commands);
            if (result.exit() != 0) {
                throw new AssertionError("On %s:%n%s%nprinted:%n%s%s%nThe journal:%n%s"
                        .formatted(
                                name,
                                commands,
                                result.out(),
                                result.err(),
                                run("journalctl -n 30").out()));
            }
            return result.out();
        }
    }
}
