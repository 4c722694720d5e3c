"""Goal: a release is reproducible and complete, and serves without the checkout.

Method: the files and the image of two runs of deploy/release, which "run --release" has made.
"""

import hashlib
import json
import os
import re
import subprocess
import tarfile
from xml.etree import ElementTree
from zipfile import ZipFile

import yaml
from containers import ETCDCTL, IMAGE, REPOSITORY, ContainerTest, attempt, output, page, wait_for
from releases import ARCHIVE, DEB, FIRST, RPM, SECOND, VERSION


def checksums(archive):
    """Those of the files in a tar archive, by their names."""
    with tarfile.open(archive) as tar:
        return {file.name: hashlib.sha256(tar.extractfile(file).read()).hexdigest() for file in tar if file.isfile()}


class ReleaseTest(ContainerTest):
    maxDiff = None

    def unpack(self, archive=f"cairn-{VERSION}.tar.gz"):
        output("tar", "-xzf", FIRST / archive, "-C", self.directory)
        [top] = self.directory.iterdir()
        return top

    def unpack_maven(self):
        """Returns a function that gives the path of an artifact."""
        maven = self.unpack(f"cairn-{VERSION}-maven.tar.gz")
        return lambda name, suffix: maven / f"dev/cairn/{name}/{VERSION}/{name}-{VERSION}{suffix}"

    def test_two_runs_give_the_same_files_except_for_the_class_cache(self):
        first, second = (set((run / "SHA256SUMS").read_text().splitlines()) for run in (FIRST, SECOND))
        self.assertLessEqual({line.split()[1] for line in first ^ second}, {ARCHIVE, DEB, RPM})
        first, second = (checksums(run / ARCHIVE).items() for run in (FIRST, SECOND))
        self.assertEqual([name for name, _ in first ^ second if "/cache/classes-" not in name], [])

    def test_stops_before_the_build_without_the_right_jdk(self):
        (self.directory / "release").write_text('JAVA_VERSION="21.0.1"\n')
        environment = {**os.environ, "JAVA_HOME": str(self.directory)}
        result = attempt(REPOSITORY / "deploy/release", VERSION, self.directory / "files", env=environment)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout, r"\Arelease: set JAVA_HOME to JDK 25.*\n\Z")

    def test_has_the_files_of_the_manual_and_their_checksums(self):
        files = [ARCHIVE, DEB, RPM, f"cairn-{VERSION}.tar.gz", f"cairn-{VERSION}.cdx.json",
                 f"cairn-{VERSION}-maven.tar.gz", f"etcd-{VERSION}.tgz"]
        self.assertCountEqual(os.listdir(FIRST), [*files, "SHA256SUMS"])
        checked = output("sha256sum", "--check", "SHA256SUMS", cwd=FIRST).splitlines()
        self.assertCountEqual(checked, [f"{file}: OK" for file in files])
        named = re.findall(r"(?m)^\| `(\S*VERSION\S*)` \|", (REPOSITORY / "docs/start/install.md").read_text())
        found = [list(FIRST.glob(name.replace("VERSION", VERSION).replace("ARCH", "*"))) for name in named]
        self.assertCountEqual([[path.name for path in paths] for paths in found], [[file] for file in files])

    def test_serves_in_a_bare_debian_without_java(self):
        home = self.unpack(ARCHIVE)
        server = self.start("--user=1234", "--workdir=/tmp", "--env=JAVA_HOME=/nowhere", f"--volume={home}:/a b:ro",
                            "debian:trixie-slim", "/a b/bin/etcd").await_page()
        self.assertIn("/a b/cache/classes-", server.process_file("maps"))
        server.execute("/a b/bin/etcdctl", "put", "greeting", "hello")
        server.execute("/a b/bin/etcdctl", "snapshot", "save", "saved.db")
        status = server.execute("/a b/bin/etcdutl", "snapshot", "status", "saved.db", "-w", "json")
        self.assertIn('"revision":2', status)
        self.assertEqual(server.stop(), 0)
        for line in server.log().splitlines():
            self.assertNotEqual(json.loads(line)["caller"], "bin/etcd", line)

    def test_has_the_runtime_and_the_etcdctl_of_the_image(self):
        home = self.unpack(ARCHIVE)
        for ours, theirs in ("runtime/lib/modules", "/opt/java/lib/modules"), ("bin/etcdctl", "/usr/local/bin/etcdctl"):
            self.assertIn(hashlib.sha256((home / ours).read_bytes()).hexdigest(),
                          output("podman", "run", "--rm", "--no-healthcheck", IMAGE, "sha256sum", theirs))

    def test_trusts_no_authority_of_the_build_machine(self):
        self.assertEqual(list(self.unpack(ARCHIVE).rglob("cacerts")), [])

    def test_serves_from_the_distribution_with_a_jdk(self):
        etcd = self.unpack() / "bin/etcd"
        self.assertIn(f"(Cairn {VERSION})", output(etcd, "--version"))
        environment = {**os.environ, "CAIRN_CACHE": "off"}
        server = self.enterContext(subprocess.Popen([etcd, "--log-level=error"], cwd=self.directory, env=environment))
        self.addCleanup(server.kill)
        wait_for("the member", lambda: page("http://127.0.0.1:2379/health"))
        etcdctl = ("podman", "run", "--rm", "--no-healthcheck", IMAGE, *ETCDCTL)
        output(*etcdctl, "put", "greeting", "hello")
        self.assertIn("greeting\nhello", output(*etcdctl, "get", "greeting"))
        self.assertIsNotNone(page("http://127.0.0.1:2379/console/"))

    def test_serves_from_the_image(self):
        server = self.start(IMAGE).await_page()
        self.assertIn(f"(Cairn {VERSION})", server.execute("etcd", "--version"))
        self.assertEqual(server.etcdctl("put", "greeting", "hello"), "OK")

    def test_has_a_chart_that_names_the_image(self):
        with tarfile.open(FIRST / f"etcd-{VERSION}.tgz") as archive:
            files = {file.name: archive.extractfile(file).read() for file in archive if file.isfile()}
        chart = yaml.safe_load(files["etcd/Chart.yaml"])
        image = yaml.safe_load(files["etcd/values.yaml"])["image"]
        self.assertEqual(chart["version"], VERSION)
        self.assertEqual(f"{image['registry']}/{image['repository']}:{chart['appVersion']}", IMAGE)
        deploy = self.unpack() / "deploy"
        unpacked = (path for path in (deploy / "helm").rglob("*") if path.is_file())
        self.assertEqual(files, {f"etcd/{path.relative_to(deploy / 'helm')}": path.read_bytes() for path in unpacked})
        self.assertEqual(files["etcd/files/etcd-rules.yml"], (deploy / "prometheus/etcd-rules.yml").read_bytes())

    def test_lists_the_libraries_of_the_archive_in_the_sbom(self):
        sbom = json.loads((FIRST / f"cairn-{VERSION}.cdx.json").read_text())
        self.assertEqual((sbom["bomFormat"], sbom["metadata"]["component"]["version"]), ("CycloneDX", VERSION))
        listed = {component["name"] for component in sbom["components"]}
        home = self.unpack()
        with ZipFile(home / "lib/cairn.jar") as jar:
            shipped = set(re.findall(r"META-INF/maven/dev\.cairn/([\w-]+)/pom\.xml", " ".join(jar.namelist())))
        self.assertIn("cairn-server", shipped)
        shipped.update(os.listdir(home / "legal"))
        self.assertEqual(shipped - listed, set())
        self.assertNotIn("junit-jupiter", listed)

    def test_has_the_licence_of_each_library(self):
        """Cairn's own LICENSE is the Apache License, and MIT-0 needs no notice. One text serves a whole group."""
        texts = os.listdir(self.unpack() / "legal")
        components = json.loads((FIRST / f"cairn-{VERSION}.cdx.json").read_text())["components"]
        covered = {component["group"] for component in components if component["name"] in texts}
        self.assertEqual([
            component["name"] for component in components
            if component["group"] not in covered | {"dev.cairn"}
            and not re.search("Apache-2.0|MIT-0", json.dumps(component["licenses"]))
        ], [])

    def test_has_sources_and_javadoc_of_each_library(self):
        artifact = self.unpack_maven()
        names = {
            "client": "client/EtcdClient",
            "embedded": "embedded/EtcdNode",
            "junit5": "junit5/EtcdTest",
            "micrometer": "micrometer/EtcdMetrics",
            "spring-boot-starter": "spring/CairnAutoConfiguration",
        }
        for module, name in names.items():
            for suffix, extension in (".jar", "class"), ("-sources.jar", "java"), ("-javadoc.jar", "html"):
                with ZipFile(artifact(f"cairn-{module}", suffix)) as jar:
                    self.assertIn(f"dev/cairn/{name}.{extension}", jar.namelist())

    def test_has_all_artifacts_that_the_libraries_need(self):
        artifact = self.unpack_maven()
        needed = {
            reference.findtext("{*}artifactId")
            for pom in map(ElementTree.parse, self.directory.rglob("*.pom"))
            for reference in pom.findall("{*}parent") + pom.findall("{*}dependencies/{*}dependency")
            if reference.findtext("{*}groupId") == "dev.cairn" and reference.findtext("{*}scope") != "test"
        }
        self.assertIn("cairn-embedded", needed)
        self.assertEqual([name for name in needed if not artifact(name, ".pom").exists()], [])
