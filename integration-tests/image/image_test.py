"""Goal: the image takes the place of etcd's. Method: single containers with the commands of the documents."""

import json
import os
import re
import socket
import zipfile

import kubeadm
from containers import ADDRESSES, DEPLOY, IMAGE, REPOSITORY, RUN, ContainerTest, attempt, output, page, wait_for

BYTES_MAX = 320_000_000
LISTEN = ("--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://localhost:2379")
# Saves CPU where the JVM's options do not matter.
SMALL = "--env=CAIRN_PROFILE=small"
# Like real agents, it listens on a port, and uses modules that the server does not need.
AGENT = """
public class Agent {
    static java.net.ServerSocket port;

    public static void premain(String options) throws Exception {
        port = new java.net.ServerSocket(9404, 1, java.net.InetAddress.getLoopbackAddress());
        java.beans.Introspector.getBeanInfo(java.sql.Date.class);
        java.nio.file.FileSystems.newFileSystem(java.nio.file.Path.of("/agent/agent.jar")).close();
        System.err.println("the agent runs");
    }
}
"""


class ImageTest(ContainerTest):
    def run_to_end(self, *arguments):
        return output(*RUN, "--rm", *arguments)

    def assert_healthy(self, container, healthy=True):
        check = container.health_check()
        self.assertRegex(check.stdout, rf'\A{{"health":"{json.dumps(healthy)}".*}}\n\Z')
        self.assertEqual(check.returncode, 0 if healthy else 1)

    def test_is_small_and_holds_no_file_twice(self):
        layers = int(output("podman", "inspect", "--format={{.Size}}", IMAGE))
        files, _, *caches = self.run_to_end(IMAGE, "sh", "-c", "du -sxb / && ls /opt/cairn/cache").split()
        print(f"{layers / 1e6:.0f} MB ", end="", flush=True)
        self.assertLess(layers, BYTES_MAX)
        self.assertLess(layers, int(files) * 1.05)
        self.assertRegex(" ".join(caches), r"\Aclasses-\d+-\d+-\d+\Z")

    def test_has_one_name_with_the_versions_of_its_programs(self):
        version = self.run_to_end(IMAGE, "etcd", "--version")
        etcd = re.search(r"etcd Version: (\S+)", version)[1]
        cairn = re.search(r"Cairn ([\d.]+)", version)[1]
        self.assertEqual(IMAGE, f"localhost/cairn/etcd:{etcd}-cairn.{cairn}")
        self.assertIn(f"etcdctl version: {etcd}\n", self.run_to_end(IMAGE, "/usr/local/bin/etcdctl", "version"))
        files = [*REPOSITORY.glob("*.md"), *REPOSITORY.glob("docs/**/*.md"), *DEPLOY.glob("*.md")]
        files += [file for folder in ("compose", "container", "kube*") for file in DEPLOY.glob(f"{folder}/*")]
        for file in filter(lambda path: path.is_file(), files):
            for tag in re.findall(r"[\d.]+-cairn\.[\d.]*\d", file.read_text()):
                self.assertEqual(tag, IMAGE.split(":")[1], file)

    def test_serves_as_root_with_its_class_cache(self):
        volume = self.folder("lib/etcd")
        server = self.start("--env=TZ=Asia/Tokyo", f"--volume={volume.parent}:/var/lib", IMAGE, *LISTEN).await_page()
        self.assertEqual(server.execute("id", "-u"), "0")
        self.assertTrue(server.maps_class_cache())
        self.assertEqual((server.process_file("comm"), server.execute("pidof", "etcd")), ("etcd\n", "1"))
        output("podman", "kill", "--signal=USR1", server.id)
        self.assertEqual(server.etcdctl("put", "greeting", "hello"), "OK")
        self.assertIsNotNone(page("http://127.0.0.1:2379/console/"))
        self.assert_healthy(server)
        server.etcdctl("snapshot", "save", "/tmp/snapshot.db")
        status = server.execute("/usr/local/bin/etcdutl", "snapshot", "status", "/tmp/snapshot.db", "-w", "json")
        self.assertIn('"revision":2', status)
        self.assertTrue((volume / "default.etcd/member").is_dir())
        self.assertEqual(server.execute("stat", "--format=%a", "/bitnami/etcd"), "1777")
        self.assertEqual(server.stop(), 0)
        for line in server.log().splitlines():
            self.assertNotEqual(json.loads(line)["caller"], "bin/etcd", line)

    def test_keeps_its_data_with_any_user_and_a_read_only_root(self):
        options = ("--user=1234:5678", "--read-only", "--read-only-tmpfs=false", "--cap-drop=all", "--memory=128m",
                   "--security-opt=no-new-privileges", "--volume=data:/var/lib/etcd")
        first = self.start(*options, IMAGE).await_page()
        self.assertTrue(first.maps_class_cache())
        self.assertIn("-Xmx36m", first.process_file("cmdline"))
        first.etcdctl("put", "greeting", "hello")
        self.assert_healthy(first)
        self.assertEqual(first.stop(), 0)
        second = self.start(*options, IMAGE).await_page()
        self.assertEqual(second.etcdctl("get", "greeting", "--print-value-only"), "hello")

    def test_takes_the_data_directories_of_etcds_guide(self):
        for options in ([], ["--volume=data:/etcd-data"], [f"--volume={self.folder('root')}:/etcd-data"],
                        ["--user=1001:0", f"--volume={self.folder('user', 1001)}:/etcd-data"]):
            with self.subTest(options):
                server = self.start(SMALL, *options, IMAGE, "/usr/local/bin/etcd", "--data-dir", "/etcd-data")
                self.assertEqual(server.await_page().stop(), 0)

    def test_serves_with_the_agent_and_the_jmx_port_of_a_monitoring_tool(self):
        folder = self.folder("agent")
        (folder / "Agent.java").write_text(AGENT)
        output(f"{os.environ['JAVA_HOME']}/bin/javac", "-J-XX:TieredStopAtLevel=1", folder / "Agent.java")
        with zipfile.ZipFile(folder / "agent.jar", "w") as jar:
            jar.writestr("META-INF/MANIFEST.MF", "Premain-Class: Agent\n")
            jar.write(folder / "Agent.class", "Agent.class")
        jmx = " ".join(f"-Dcom.sun.management.jmxremote.{setting}"
                       for setting in ("port=9010", "host=127.0.0.1", "authenticate=false", "ssl=false"))
        server = self.start(SMALL, f"--volume={folder}:/agent", "--env=JAVA_TOOL_OPTIONS=-javaagent:/agent/agent.jar",
                            f"--env=JDK_JAVA_OPTIONS={jmx} -Djava.rmi.server.hostname=127.0.0.1", IMAGE).await_page()
        socket.create_connection(("127.0.0.1", 9010)).close()
        self.assert_healthy(server)
        self.assertIn("Manages snapshot files.", tool := server.execute("etcdutl", "snapshot", "--help"))
        self.assertIn("the agent runs", log := server.log())
        self.assertNotIn("[error]", tool + log)

    def fake_java(self, script):
        """The options for a JDK in /fake, whose "java" is this script."""
        home = self.folder("fake/bin").parent
        (home / "release").write_text('JAVA_VERSION="25"\n')
        (home / "bin/java").write_text(f"#!/bin/sh\n{script}\n")
        (home / "bin/java").chmod(0o755)
        return f"--volume={home}:/fake", "--env=CAIRN_JAVA_HOME=/fake"

    def test_ends_after_a_signal_during_its_start(self):
        starting = self.start(*self.fake_java("touch /fake/asked; until [ -e /fake/go ]; do sleep 0.1; done"), IMAGE)
        wait_for("the start script", (self.directory / "fake/asked").exists)
        output("podman", "kill", "--signal=TERM", starting.id)
        (self.directory / "fake/go").touch()
        self.assertEqual(starting.await_end(), 143)

    def test_lets_etcdutl_be_killed_before_a_server(self):
        self.assertEqual(self.run_to_end(*self.fake_java("cat /proc/self/oom_score_adj"), IMAGE, "etcdutl"), "1000")

    def test_says_why_its_class_cache_is_not_used(self):
        log = self.run_to_end(IMAGE, "sh", "-c", "touch /opt/cairn/lib/cairn.jar && etcd --name=m --version >/dev/null")
        self.assertRegex(json.loads(log)["msg"], "not using a class cache: .*cairn.jar has changed")

    def test_fails_its_health_check_only_if_the_server_is_unhealthy(self):
        peer = "http://127.0.0.1:2380"
        # The server's process ID begins with 9, so the processes of the check come before it in a list of /proc.
        script = """until [ "$(readlink /proc/self)" -ge 90 ]; do :; done
                    ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381 etcd "$@"; exit"""
        waiting = self.start(SMALL, IMAGE, "sh", "-c", script, "sh",
                             f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                             f"--initial-cluster=default={peer},absent=http://127.0.0.1:2390")
        self.assert_healthy(waiting.await_page("http://127.0.0.1:2381/livez"), False)
        waiting.kill()
        url = "https://127.0.0.1:2379"
        tls = self.start(SMALL, "--read-only", "--read-only-tmpfs=false", "--volume=data:/var/lib/etcd", IMAGE,
                         "--auto-tls", f"--listen-client-urls={url}", f"--advertise-client-urls={url}")
        wait_for("the server", lambda: "ready to serve client requests" in tls.log())
        tls.etcdctl(f"--endpoints={url}", "--insecure-skip-tls-verify", "endpoint", "health")
        self.assertIn("CorrettoCryptoProvider.so", tls.process_file("maps"))
        self.assertNotIn("failed to load the native ciphers", tls.log())
        check = tls.health_check()
        self.assertEqual((check.returncode, check.stdout.split(";")[0]), (0, "not checked: no URL without TLS"))

    def test_refuses_what_only_bitnamis_image_would_do(self):
        volume = f"--volume={self.folder('volume')}:/bitnami/etcd"
        settings = self.directory / "etcd.yaml"
        settings.write_text("name: a\n")
        for options, advice in (
            (["--env=ETCD_ROOT_PASSWORD=example"], "INITIAL_ROOT_PASSWORD"),
            (["--env=ETCD_ROOT_PASSWORD_FILE=/run/secrets/root", "--entrypoint=etcd"], "INITIAL_ROOT_PASSWORD"),
            (["--env=ETCD_START_FROM_SNAPSHOT=yes"], "etcdutl snapshot restore"),
            (["--env=ALLOW_NONE_AUTHENTICATION=yes"], "ETCD_LISTEN_CLIENT_URLS"),
            ([volume], "ETCD_DATA_DIR"),
            ([volume, "--env=ETCD_DATA_DIR=/bitnami/etcd2"], "ETCD_DATA_DIR"),
            ([volume, f"--volume={settings}:/a", "--env=ETCD_CONFIG_FILE=/a", "--env=ETCD_DATA_DIR=/bitnami/etcd"],
             '"data-dir: /bitnami/etcd/data" into /a'),
            ([f"--volume={settings}:/opt/bitnami/etcd/conf/etcd.yaml"], "ETCD_CONFIG_FILE"),
        ):
            with self.subTest(options):
                refused = attempt(*RUN, "--rm", *options, IMAGE)
                self.assertEqual(refused.returncode, 1)
                self.assertIn(advice, refused.stdout)
                self.assertNotIn("example", refused.stdout)

    def test_serves_bitnamis_volume_as_advised(self):
        volume = self.folder("volume", 1001)
        options = ("--user=1001", f"--volume={volume}:/bitnami/etcd", "--env=ALLOW_NONE_AUTHENTICATION=yes", SMALL)
        server = self.start(*options, "--env=ETCD_DATA_DIR=/bitnami/etcd/data", IMAGE, *LISTEN)
        server.await_page("http://127.0.0.2:2379/health").etcdctl("put", "greeting", "hello")
        self.assertTrue((volume / "data/member").is_dir())
        server.stop()
        (volume / "etcd.yaml").write_text("# data-dir: /old\nname: default\ndata-dir: '/bitnami/etcd/data' # kept\n")
        server = self.start(*options, IMAGE, "--config-file", "/bitnami/etcd/etcd.yaml").await_page()
        self.assertEqual(server.etcdctl("get", "greeting", "--print-value-only"), "hello")

    def test_runs_as_the_static_pod_of_kubeadm(self):
        kubeadm.write_files(self.directory, "certs etcd-ca", "certs etcd-server", "certs etcd-peer", "etcd local")
        pod = kubeadm.static_pod(self.directory, "etcd", ADDRESSES[0])
        server = self.start(*kubeadm.run_arguments(pod, self.directory))
        container = pod["containers"][0]
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            get = container[probe]["httpGet"]
            server.await_page(f"http://{get['host']}:{container['ports'][0]['containerPort']}{get['path']}")
        self.assertEqual(server.etcdctl(*kubeadm.etcdctl_flags("127.0.0.1"), "put", "greeting", "hello"), "OK")
        self.assert_healthy(server)
