"""Goal: a release is reproducible and complete, and serves without the checkout.

Method: the files and the image of two runs of deploy/release, which "run --release" has made.
"""

import hashlib
import json
import os
import re
import subprocess
import tarfile
from pathlib import Path
from xml.etree import ElementTree
from zipfile import ZipFile

import yaml
from containers import ETCDCTL, IMAGE, REPOSITORY, ContainerTest, output, page, wait_for

VERSION = IMAGE.split("-cairn.")[1]
FIRST, SECOND = (Path(os.environ["CAIRN_RELEASES"], run) for run in ("first", "second"))


def artifact(name, suffix):
    return FIRST / f"maven/dev/cairn/{name}/{VERSION}/{name}-{VERSION}{suffix}"


class ReleaseTest(ContainerTest):
    maxDiff = None

    def unpack(self):
        output("tar", "-xzf", FIRST / f"cairn-{VERSION}.tar.gz", "-C", self.directory)
        return self.directory / f"cairn-{VERSION}"

    def test_two_runs_give_the_same_files(self):
        self.assertEqual((FIRST / "SHA256SUMS").read_text(), (SECOND / "SHA256SUMS").read_text())

    def test_stops_before_the_build_if_no_engine_works(self):
        for engine in "docker", "podman":
            (self.directory / engine).symlink_to("/bin/false")
        environment = {**os.environ, "PATH": f"{self.directory}:{os.environ['PATH']}"}
        command = (REPOSITORY / "deploy/release", VERSION, self.directory / "files")
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn("the image needs Docker or Podman", result.stderr)

    def test_has_the_checksum_of_each_file(self):
        files = [path for path in FIRST.rglob("*") if path.is_file() and path.name != "SHA256SUMS"]
        checked = output("sha256sum", "--check", "SHA256SUMS", cwd=FIRST).splitlines()
        self.assertCountEqual(checked, [f"{file.relative_to(FIRST)}: OK" for file in files])

    def test_has_the_checksums_that_maven_reads(self):
        for file in artifact("cairn", ".pom"), artifact("cairn-client", ".jar"):
            self.assertEqual(Path(f"{file}.sha1").read_text().strip(), hashlib.sha1(file.read_bytes()).hexdigest())

    def test_serves_from_the_archive(self):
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
        needed = {
            reference.findtext("{*}artifactId")
            for pom in map(ElementTree.parse, FIRST.rglob("*.pom"))
            for reference in pom.findall("{*}parent") + pom.findall("{*}dependencies/{*}dependency")
            if reference.findtext("{*}groupId") == "dev.cairn" and reference.findtext("{*}scope") != "test"
        }
        self.assertIn("cairn-embedded", needed)
        self.assertEqual([name for name in needed if not artifact(name, ".pom").exists()], [])
