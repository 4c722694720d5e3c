"""Goal: the systemd unit runs the server, with its directories wherever its user may write, and founds a cluster
only once.

Method: this machine's systemd is the first process of a container that has only /usr, the JDK, the built distribution
and the unit.
"""

import os
import shutil
from pathlib import Path

from containers import DEPLOY, ContainerTest, attempt, page, wait_for

USER = 990
SETTINGS = """
ETCD_AUDIT_LOG=/var/log/etcd/audit.log
ETCD_LOG_OUTPUTS=stderr,/srv/logs/etcd.log
ETCD_WAL_DIR=/srv/wal/etcd
ETCD_BACKUP_DIR=/var/backups/etcd
ETCD_BACKUP_INTERVAL=1s
CAIRN_JAVA_HOME=/opt/java
"""


class SystemdTest(ContainerTest):
    def write_root(self):
        root = self.folder("root")
        root.chmod(0o755)
        for name in ("bin", "lib", "lib64", "sbin"):
            (root / name).symlink_to(f"usr/{name}")
        for name in ("units", "etc/default", "var/tmp", "var/lib", "var/log", "var/cache"):
            (root / name).mkdir(parents=True)
        for name in ("srv/logs", "srv/wal", "var/backups/etcd"):
            (root / name).mkdir(parents=True)
            os.chown(root / name, USER, USER)
        (root / "etc/passwd").write_text(f"root:x:0:0::/:/bin/sh\netcd:x:{USER}:{USER}::/var/lib/etcd:/bin/false\n")
        (root / "etc/group").write_text(f"root:x:0:\netcd:x:{USER}:\n")
        (root / "etc/default/etcd").write_text((DEPLOY / "systemd/etcd.default").read_text() + SETTINGS)
        shutil.copy(DEPLOY / "systemd/etcd.service", root / "units")
        for name in ("sysinit", "basic"):
            (root / f"units/{name}.target").write_text("[Unit]\nDefaultDependencies=no\n")
        # There is no journal.
        (root / "units/etcd.service.d").mkdir()
        (root / "units/etcd.service.d/output.conf").write_text("[Service]\nStandardOutput=append:/output\n")
        return root

    def test_runs_the_unit(self):
        root = self.write_root()
        distribution = next(DEPLOY.glob("target/dist/cairn-*"))
        # The JDK may have links to /etc, or its configuration there.
        java = Path(os.environ["JAVA_HOME"])
        linked = [f"--volume={path}:{path}:ro" for path in Path("/etc").glob("java*")]
        machine = self.start("--systemd=always", "--cap-add=SYS_ADMIN", "--env=SYSTEMD_UNIT_PATH=/units", *linked,
                             "--volume=/usr:/usr:ro", f"--volume={java}:/opt/java:ro",
                             f"--volume={distribution}:/opt/cairn:ro", "--rootfs", root,
                             "/usr/lib/systemd/systemd", "--unit=basic.target")

        def systemctl(*arguments):
            result = attempt("podman", "exec", machine.id, "systemctl", *arguments)
            log = (root / "output").read_text()[-3000:] if (root / "output").exists() else machine.log()
            self.assertEqual(result.returncode, 0, result.stdout + log)
            return result.stdout.strip()

        def shown(name):
            return systemctl("show", "--value", f"--property={name}", "etcd")

        wait_for("systemd", lambda: attempt("podman", "exec", machine.id, "systemctl", "show").returncode == 0)
        # Returns when the server has told systemd that it is ready.
        systemctl("start", "etcd")
        self.assertIn('"true"', page("http://127.0.0.1:2379/health"))
        wait_for("a backup", lambda: any(root.glob("var/backups/etcd/**/*.db")))
        for name in ("var/lib/etcd/member", "var/log/etcd/audit.log", "srv/logs/etcd.log", "srv/wal/etcd"):
            self.assertEqual((root / name).stat().st_uid, USER, name)

        systemctl("kill", "--signal=KILL", "etcd")
        wait_for("a restart", lambda: (shown("NRestarts"), shown("ActiveState")) == ("1", "active"))
        systemctl("stop", "etcd")
        self.assertEqual((shown("ActiveState"), shown("Result")), ("inactive", "success"))

        # As if the disks of the data were not mounted.
        for name in ("var/lib/etcd/member", "srv/wal/etcd"):
            shutil.rmtree(root / name)
        self.assertNotEqual(attempt("podman", "exec", machine.id, "systemctl", "start", "etcd").returncode, 0)
        self.assertIn("cannot fetch cluster info", (root / "output").read_text())
        systemctl("stop", "etcd")
        founded = root / "etc/default/etcd.founded"
        founded.unlink()
        systemctl("start", "etcd")
        systemctl("stop", "etcd")

        def assert_refused(reason):
            (root / "output").write_text("")
            self.assertNotEqual(attempt("podman", "exec", machine.id, "systemctl", "start", "etcd").returncode, 0)
            self.assertIn(reason, (root / "output").read_text())
            systemctl("stop", "etcd")
            systemctl("reset-failed")

        # The member switches to a configuration file, which at first does not name the unit's data directory.
        founded.unlink()
        (root / "etc/default/etcd").write_text("ETCD_CONFIG_FILE=/etc/etcd.yml\nCAIRN_JAVA_HOME=/opt/java\n")
        (root / "etc/etcd.yml").write_text("wal-dir: /srv/wal/etcd\n")
        assert_refused("data-dir: /var/lib/etcd")
        (root / "etc/etcd.yml").write_text("wal-dir: /srv/wal/etcd\ndata-dir: /var/lib/etcd\n")
        systemctl("start", "etcd")
        systemctl("stop", "etcd")
        for name in ("var/lib/etcd/member", "srv/wal/etcd"):
            shutil.rmtree(root / name)
        assert_refused("cannot fetch cluster info")

        # With the flag, the variable would prevent the next start.
        founded.unlink()
        (root / "etc/default/etcd").write_text("CAIRN_JAVA_HOME=/opt/java\n")
        (root / "units/etcd.service.d/flags.conf").write_text(
            "[Service]\nExecStart=\nExecStart=/opt/cairn/bin/etcd --initial-cluster-state=new\n")
        systemctl("daemon-reload")
        systemctl("start", "etcd")
        self.assertFalse(founded.exists())
