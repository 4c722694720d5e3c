"""Goal: the deb and the rpm install, upgrade and remove a service, and never change its settings or data. The deb takes
the place of Debian's etcd.

Method: apt and rpm in a container of Debian 12 whose first process is systemd.
"""

from containers import REPOSITORY, ContainerTest, attempt, wait_for
from pages import join_blocks, read_page
from releases import DEB, FIRST, NEXT, RPM

APT = "apt-get --yes --no-install-recommends"
MANUAL = read_page(REPOSITORY / "docs/start/install.md")


class PackageTest(ContainerTest):
    def setUp(self):
        super().setUp()
        self.machine = self.start("--systemd=always", "--cap-add=SYS_ADMIN", "--hostname=alpha",
                                  f"--volume={FIRST}:/first:ro", f"--volume={NEXT}:/next:ro",
                                  "localhost/machine", "/lib/systemd/systemd")
        wait_for("systemd", lambda: self.attempt("systemctl is-active multi-user.target").returncode == 0)

    def attempt(self, script):
        return attempt("podman", "exec", "--workdir=/root", "--env=DEBIAN_FRONTEND=noninteractive",
                       "--env=ETCDCTL_COMMAND_TIMEOUT=30s", self.machine.id, "bash", "-ec", script)

    def shell(self, script):
        result = self.attempt(script)
        if result.returncode != 0:
            self.fail(f"{script}\n{result.stdout}\n{self.attempt('journalctl -u etcd -n 20').stdout}")
        return result.stdout.strip()

    def shown(self, name):
        return self.shell(f"systemctl show --value --property={name} etcd")

    def state(self):
        return self.shown("ActiveState"), self.shown("UnitFileState")

    def files(self, *paths):
        """The names, owners, modes and checksums of the files in these places."""
        return self.shell(f"find {' '.join(paths)} -printf '%p %u %m\\n' -type f -exec cksum {{}} ';' | sort")

    def assert_cairn_serves(self):
        self.assertEqual(self.shell("etcdctl get greeting --print-value-only"), "hello")
        self.assertIn("/usr/lib/cairn/cache/classes-", self.shell(
            f"setpriv --reuid=etcd --regid=etcd --clear-groups cat /proc/{self.shown('MainPID')}/maps"))

    def live(self, install, upgrade, remove):
        self.shell(install)
        self.assertEqual(self.state(), ("inactive", "disabled"))
        self.shell("test -f /usr/share/cairn/prometheus/etcd-rules.yml; test -f /usr/share/cairn/grafana/etcd.json")
        self.shell(f"test -f {self.shown('Documentation').removeprefix('file:')}; etcdutl version")
        self.shell("systemctl enable --now etcd; etcdctl put greeting hello")
        self.assert_cairn_serves()
        log = self.shell("journalctl --sync; journalctl -u etcd")
        self.assertIn('"auto-compaction-retention":"1h0m0s"', log)
        self.assertNotIn('"caller":"bin/etcd"', log)

        self.shell("echo ETCD_LOG_LEVEL=warn >>/etc/default/etcd")
        settings, process = self.files("/etc/default/etcd"), self.shown("MainPID")
        self.shell(upgrade)
        self.assertEqual(self.state(), ("active", "enabled"))
        self.assertNotEqual(self.shown("MainPID"), process)
        self.assert_cairn_serves()

        self.shell(remove)
        self.assertEqual(self.shown("ActiveState"), "inactive")
        self.assertEqual(self.shell("find /usr /etc/systemd -name cairn -o -name 'etcd*'"), "")
        data = self.files("/var/lib/etcd")
        self.shell(install)
        self.assertEqual(self.state(), ("inactive", "disabled"))
        self.shell(upgrade)
        self.assertEqual(self.state(), ("inactive", "disabled"))
        self.assertEqual((self.files("/etc/default/etcd"), self.files("/var/lib/etcd")), (settings, data))
        self.shell("systemctl start etcd")
        self.assert_cairn_serves()

    def test_installs_upgrades_and_purges_the_deb(self):
        self.live(f"{APT} install /first/{DEB}", f"{APT} install /next/*.deb", f"{APT} purge cairn")

    def test_installs_upgrades_and_removes_the_rpm(self):
        # The database of rpm does not know the packages of Debian.
        self.live(f"rpm --install --nodeps /first/{RPM}", "rpm --upgrade --nodeps /next/*.rpm", "rpm --erase cairn")

    def install_etcd(self, suite):
        self.shell(f"{APT} install /debs/{suite}/*.deb; etcdctl put greeting hello")

    def test_takes_over_from_etcd_35_and_outlives_its_purge(self):
        self.install_etcd("trixie")
        members = self.shell("etcdctl member list")
        self.shell(f"""echo 'DAEMON_ARGS="--listen-metrics-urls http://127.0.0.1:2381"' >>/etc/default/etcd
                       {APT} install /first/{DEB}""")
        self.assertEqual(self.state(), ("inactive", "enabled"))
        self.shell("systemctl start etcd")
        self.assert_cairn_serves()
        self.machine.await_page("http://127.0.0.1:2381/health")
        self.assertEqual(self.shell("etcdctl member list"), members)

        settings = self.files("/etc/default/etcd")
        self.shell(f"{APT} install /next/*.deb; {APT} purge '?config-files'; systemctl restart etcd")
        self.assertEqual(self.shell("dpkg --list | grep -c etcd-server || true"), "0")
        self.assertEqual((self.state(), self.files("/etc/default/etcd")), (("active", "enabled"), settings))
        self.assert_cairn_serves()

    def test_keeps_the_settings_of_the_operator_if_apt_purges_at_once(self):
        self.shell(f"""{APT} install /debs/trixie/*.deb
                       echo ETCD_NAME=own >>/etc/default/etcd
                       mkdir /etc/systemd/system/etcd.service.d
                       printf '[Service]\\nEnvironment=ETCD_DATA_DIR=/var/lib/etcd/own\\n' \\
                           >/etc/systemd/system/etcd.service.d/override.conf
                       systemctl daemon-reload; systemctl restart etcd; etcdctl put greeting hello""")
        settings = self.files("/etc/default/etcd")
        self.shell(f"{APT} install --purge /first/{DEB}; systemctl start etcd")
        self.assertEqual(self.files("/etc/default/etcd"), settings)
        self.assert_cairn_serves()

    def test_leaves_the_data_of_etcd_34_to_it_and_restores_its_snapshot(self):
        self.install_etcd("bookworm")
        self.shell(f"{APT} install /first/{DEB}")
        places = "/var/lib/etcd/default/member/snap", "/var/lib/etcd/default/member/wal"
        data = self.files(*places)
        self.assertNotEqual(self.attempt("systemctl start etcd").returncode, 0)
        self.assertIn("written by etcd 3.4 or older", self.shell("journalctl --sync; journalctl -u etcd"))
        self.assertEqual(self.files(*places), data)

        self.shell(f"{APT} install /debs/bookworm/*.deb; systemctl enable --now etcd")
        self.assertIn("etcd Version: 3.4", self.shell("etcd --version"))
        self.assertEqual(self.shell("dpkg-divert --list /etc/default/etcd"), "")
        self.shell(f"cp /first/{DEB} .\n" + join_blocks(MANUAL["In place of Debian's etcd"])
                   .replace("apt-get install", f"{APT} install"))
        self.assert_cairn_serves()
