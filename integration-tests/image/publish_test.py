"""Goal: the scripts in deploy/publish hand over complete and right files, and can be repeated.

Method: the files of "run --release". Scripts that write down their arguments stand in for gh, docker and helm.
"""

import hashlib
import os
import shutil
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree
from zipfile import ZipFile

from containers import DEPLOY, IMAGE, attempt, output
from releases import FIRST, VERSION

# "state" has the answer to "gh release list". With the file "broken", an upload fails and leaves a draft.
STAND_IN = """#!/bin/bash
echo "${0##*/} $*" >>calls
case "${0##*/} $1 $2" in
    'gh release list') cat state ;;
    'gh release delete') : >state ;;
    'gh release create')
        [ ! -s state ] || exit 1
        echo true >state
        [ ! -e broken ] || exit 1
        for argument; do [ ! -f "$argument" ] || cp "$argument" published; done
        echo false >state
        ;;
esac
"""


class PublishTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_publishes_both_architectures_once_after_a_failure(self):
        here = self.directory
        for name in "bin", "published", "other/files":
            (here / name).mkdir(parents=True)
        for name in "gh", "docker", "helm":
            (here / "bin" / name).write_text(STAND_IN)
            (here / "bin" / name).chmod(0o755)
        shutil.copytree(FIRST, here / "own/files")
        (here / "own/files/unlisted").touch()
        output("sh", "-c", "echo >other.deb && sha256sum other.deb >SHA256SUMS", cwd=here / "other/files")
        environment = {**os.environ, "PATH": f"{here}/bin:{os.environ['PATH']}", "GH_REPO": "owner/cairn",
                       "CAIRN_REGISTRY": "localhost"}

        def publish():
            (here / "calls").write_text("")
            result = attempt(DEPLOY / "publish/github", VERSION, "other", "own", cwd=here, env=environment)
            return result.returncode, (here / "calls").read_text().splitlines()

        (here / "state").touch()
        (here / "broken").touch()
        self.assertEqual(publish()[0], 1)
        (here / "broken").unlink()
        status, calls = publish()
        self.assertEqual(status, 0)
        self.assertIn(f"docker buildx imagetools create --tag {IMAGE} {IMAGE}-other {IMAGE}-own", calls)
        published = os.listdir(here / "published")
        self.assertCountEqual(published, [*os.listdir(FIRST), "other.deb"])
        checked = output("sha256sum", "--check", "SHA256SUMS", cwd=here / "published").splitlines()
        self.assertCountEqual(checked, [f"{name}: OK" for name in published if name != "SHA256SUMS"])
        status, calls = publish()
        self.assertEqual((status, [call.split()[:3] for call in calls]), (0, [["gh", "release", "list"]]))

    def test_makes_a_bundle_with_all_that_maven_central_requires(self):
        environment = {**os.environ, "GNUPGHOME": str(self.directory)}
        self.addCleanup(output, "gpgconf", "--kill", "gpg-agent", env=environment)
        output("gpg", "--batch", "--passphrase=", "--quick-generate-key", "test-key", "ed25519", env=environment)
        bundle, unpacked = self.directory / "bundle.zip", self.directory / "unpacked"
        output(DEPLOY / "publish/central", FIRST / f"cairn-{VERSION}-maven.tar.gz", "test-key", bundle, env=environment)
        with ZipFile(bundle) as archive:
            archive.extractall(unpacked)

        poms = {path: ElementTree.parse(path) for path in unpacked.glob(f"dev/cairn/*/{VERSION}/*.pom")}
        self.assertEqual(len(poms), 7)
        [root] = [pom for pom in poms.values() if pom.find("{*}parent") is None]
        for field in "{*}licenses/{*}license/{*}url", "{*}developers/{*}developer/{*}name":
            self.assertTrue(root.findtext(field), field)
        for path, pom in poms.items():
            self.assertNotIn("SNAPSHOT", path.read_text())
            for field in "{*}name", "{*}description", "{*}scm/{*}connection":
                self.assertTrue(pom.findtext(field), f"{field} of {path.name}")
            for field in "{*}url", "{*}scm/{*}url":
                self.assertEqual([url.text for url in pom.findall(field)], ["https://example.org/cairn"])
            jars = [] if pom.findtext("{*}packaging") == "pom" else [".jar", "-sources.jar", "-javadoc.jar"]
            for file in path, *(path.with_name(path.stem + suffix) for suffix in jars):
                output("gpg", "--verify", f"{file}.asc", file, env=environment)
                for name in "md5", "sha1":
                    self.assertEqual(Path(f"{file}.{name}").read_text().strip(),
                                     hashlib.new(name, file.read_bytes()).hexdigest())
