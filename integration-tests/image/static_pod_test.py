"""Goal: the commands of deploy/kubeadm/README.md work, and so do the runbooks with the changes of its table.

Method: they run as written, on three nodes with the manifest that kubeadm writes. The kubelet is a stand-in, and podman
takes the place of ctr and crictl. etcd's image is this one with etcd 3.6, which .ci/long has built, as its "etcd".
"""

import os
import re
import shutil
import subprocess
import threading

import yaml

import kubeadm
from containers import ADDRESSES, DEPLOY, ETCDCTL, IMAGE, REPOSITORY, Container, ContainerTest, wait_for, writing
from pages import join_blocks, read_page, read_runbooks

ETCD = REPOSITORY / "integration-tests/target/oracle/bin/v36/etcd"
ETCD_IMAGE = "registry.k8s.io/etcd:3.6"
BLOCK_SECONDS = 300
TOOLS = """
crictl() { podman ps --quiet --filter "name=^$NAME$"; }
ctr() {
    local options=()
    shift 3
    while :; do
        case $1 in
            --rm) options+=(--rm) ;;
            --net-host) options+=(--network=host) ;;
            --cwd) options+=(--workdir "$2"); shift ;;
            --mount) options+=(--mount "${2%,options=*}"); shift ;;
            *) break ;;
        esac
        shift
    done
    podman run --no-healthcheck "${options[@]}" --entrypoint "$3" "$1" "${@:4}"
}
export -f crictl ctr
"""
PAGE = read_page(DEPLOY / "kubeadm/README.md")
RUNBOOKS = read_runbooks(DEPLOY / "kubeadm/README.md")
MEMBERS = [f"node{number}=https://{address}:2380" for number, address in enumerate(ADDRESSES)]


class Node:
    """The files of a node, and a thread that runs its static pod while the manifest exists."""

    def __init__(self, root, name):
        self.root, self.name = root, name
        self.manifest = root / "etc/kubernetes/manifests/etcd.yaml"
        self.data = root / "var/lib/etcd"
        self.data.mkdir(parents=True, exist_ok=True)
        self.container = None
        self.stopping = threading.Event()
        self.kubelet = threading.Thread(target=self.run_pod)
        self.kubelet.start()

    def run_pod(self):
        while not self.stopping.wait(0.2):
            if self.container and not self.manifest.exists():
                # Keeps the container listed until it has ended.
                self.container.stop()
                self.container.remove()
                self.container = None
            elif not self.container and self.manifest.exists():
                pod = yaml.safe_load(self.manifest.read_text())["spec"]
                options = [f"--name={self.name}", "--restart=always"]
                if pod["containers"][0]["image"] == ETCD_IMAGE:
                    pod["containers"][0]["image"] = IMAGE
                    options.append(f"--volume={ETCD}:/usr/local/sbin/etcd:ro")
                self.container = Container.run(*options, *kubeadm.run_arguments(pod, self.root))

    def stop(self):
        self.stopping.set()
        self.kubelet.join()
        if self.container:
            self.container.remove()

    def runs_cairn(self):
        return "dev.cairn" in self.container.process_file("cmdline")

    def shell(self, *blocks, **variables):
        environment = {**os.environ, **variables, "KUBERNETES": f"{self.root}/etc/kubernetes", "DATA": str(self.data),
                       "NAME": self.name, "PATH": f"{DEPLOY}/kubeadm:{os.environ['PATH']}",
                       "ETCDCTL_ENDPOINTS": ",".join(f"https://{address}:2379" for address in ADDRESSES)}
        script = join_blocks([TOOLS, *PAGE[""], *blocks]).replace("/etc/kubernetes", environment["KUBERNETES"])
        result = subprocess.run(["timeout", str(BLOCK_SECONDS), "bash", "-euc", script], env=environment, text=True,
                                cwd=self.root, stdin=subprocess.DEVNULL, capture_output=True)
        if result.returncode != 0:
            raise AssertionError(f"{self.name}: {blocks}\n{result.stdout[-2000:]}{result.stderr[-3000:]}")
        return result.stdout


class StaticPodTest(ContainerTest):
    def start_nodes(self, image):
        """As with "kubeadm join", the first member founds the cluster alone, and the others are added one by one."""
        template = self.folder("template")
        kubeadm.write_files(template, "certs etcd-ca", "certs etcd-server", "certs etcd-peer", "etcd local")
        self.nodes = []
        for number, address in enumerate(ADDRESSES):
            name = f"node{number}"
            shutil.copytree(template / "etc/kubernetes/pki", self.directory / name / "etc/kubernetes/pki")
            node = Node(self.directory / name, name)
            self.addCleanup(node.stop)
            self.nodes.append(node)
            pod = kubeadm.static_pod(template, "etcd", address)
            flags = {"name": name, "listen-client-urls": f"https://{address}:2379",
                     "listen-metrics-urls": f"http://{address}:2381",
                     "initial-cluster": ",".join(MEMBERS[:number + 1])}
            container = pod["containers"][0]
            container.update(image=image, command=kubeadm.with_flags(container["command"], flags))
            node.manifest.parent.mkdir()
            (node.root / "etc/kubernetes/etcd.yaml").write_text(yaml.safe_dump({"spec": pod}))
            if number == 0:
                node.shell("static-pod start", "static-pod etcdutl member wait", "static-pod etcdctl put key saved")
            else:
                node.shell("static-pod etcdutl member add | static-pod set", "static-pod start",
                           "static-pod etcdutl member promote", "static-pod etcdutl member wait")

    def assert_whole(self, value):
        """Returns the revision."""
        first = self.nodes[0]
        wait_for("three voters", lambda: first.shell("static-pod etcdctl member list").count(", false\n") == 3)
        for address in ADDRESSES:
            found = first.shell(f"ETCDCTL_ENDPOINTS=https://{address}:2379 static-pod etcdctl get key")
            self.assertEqual(found, f"key\n{value}\n")
        return int(re.search(r'"Revision" : (\d+)', first.shell("static-pod etcdctl get key -w fields"))[1])

    def test_moves_to_cairn_and_back(self):
        self.start_nodes(ETCD_IMAGE)
        first = self.nodes[0]
        prepare, *move = PAGE["Move from etcd to Cairn"]
        first.shell(prepare)
        for node in self.nodes:
            self.assertFalse(node.runs_cairn())
            node.shell(*move)
            self.assertTrue(node.runs_cairn())
            self.assertIn("taking over the data directory", node.container.log())
        self.assert_whole("saved")
        first.shell("static-pod etcdctl put key later")

        def await_storage_version(version):
            wait_for(version, lambda: first.shell("static-pod etcdctl endpoint status -w fields")
                     .count(f'"StorageVersion" : "{version}"') == 3)

        downgrade, *move_back = PAGE["Move back to etcd"]
        await_storage_version("3.7.0")
        first.shell(downgrade)
        await_storage_version("3.6.0")
        for node in self.nodes:
            node.shell(*move_back)
            self.assertFalse(node.runs_cairn())
        self.assert_whole("later")

    def test_replaces_recovers_and_restores(self):
        self.start_nodes(IMAGE)
        first, second, third = self.nodes
        first.shell(PAGE["Move from etcd to Cairn"][0], "static-pod etcdctl put key later")
        first.shell(*PAGE["Install"])
        with writing("podman", "exec", second.name, *ETCDCTL, *kubeadm.etcdctl_flags(ADDRESSES[1])):
            self.assertRegex(first.shell(*RUNBOOKS["Replace a member"]), "(?s)Removed member.*old-1.*Added member")
        revision = self.assert_whole("later")

        for node in first, third:
            node.shell("static-pod stop")
        shutil.rmtree(first.data / "member")
        *recover, replace = RUNBOOKS["From what has survived"]
        self.assertIn("Recovered /var/lib/etcd", second.shell(*recover))
        for node in first, third:
            node.shell(replace)
        recovered = self.assert_whole("later")
        self.assertGreaterEqual(recovered, revision + 1_000_000_000)

        stop, restore, start, check = RUNBOOKS["To a point in time"][2:]
        for node in self.nodes:
            shutil.copy(first.root / "before-cairn.db", node.root / "backup.db")
            node.shell(stop, restore, POINT="backup.db")
        for node in self.nodes:
            node.shell(start)
        first.shell(check)
        self.assertGreater(self.assert_whole("saved"), recovered)
