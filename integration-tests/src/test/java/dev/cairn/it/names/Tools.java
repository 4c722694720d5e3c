package dev.cairn.it.names;

import static dev.cairn.it.process.Programs.real;

import dev.cairn.client.EtcdClient;
import dev.cairn.it.process.Command;
import java.nio.file.Path;
import java.time.Duration;

/** Runs a tool of Cairn that resolves a name, or its counterpart of etcd. Confined to the test's thread. */
final class Tools {
    private final Site site;
    private final Path program;
    private final Duration limit;
    private String output = "";

    Tools(Site site, Path program, Duration limit) {
        this.site = site;
        this.program = program;
        this.limit = limit;
    }

    String output() {
        return output;
    }

    boolean diagnoses(String endpoint) {
        if (program.equals(real())) {
            return run(beside("etcdctl"), "endpoint", "status", "--endpoints=" + endpoint) == 0;
        }
        // The status 2 stands for warnings, such as that about a cluster of one member.
        return run(beside("etcdutl"), "doctor", "--endpoints=" + endpoint) <= 2 && output.contains("default");
    }

    /** Restores a snapshot of the first member. The two peer URLs are equal only after a lookup. */
    boolean restores() {
        String snapshot = site.file("snapshot.db").toString();
        site.cluster().ctlUntilDone(0, "snapshot", "save", snapshot);
        int exit = run(
                beside("etcdutl"),
                "snapshot",
                "restore",
                snapshot,
                "--data-dir=" + site.file("restored"),
                "--initial-cluster=default=http://" + site.name("m0") + ":2380",
                "--initial-advertise-peer-urls=http://127.0.0.1:2380");
        return exit == 0;
    }

    /** Both clients get the default timeout of the Java client. */
    boolean reads(String endpoint) {
        if (program.equals(real())) {
            return run(
                            beside("etcdctl"),
                            "get",
                            "k",
                            "--endpoints=" + endpoint,
                            "--dial-timeout=10s",
                            "--command-timeout=10s")
                    == 0;
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return run(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        endpoint)
                == 0;
    }

    static final class Application {
        public static void main(String[] arguments) {
            try (EtcdClient client = EtcdClient.connect(arguments)) {
                System.out.println(client.get("k"));
            }
        }
    }

    private String beside(String tool) {
        return program.resolveSibling(tool).toString();
    }

    private int run(String... command) {
        site.beginFaults();
        Command.Result result = site.start(command).await(limit);
        output = result.out() + result.err();
        return result.exit();
    }
}
