"""Goal: a control plane of kubeadm keeps its leases through a killed leader and a rolling restart of its etcd.

Method: three containers run kubeadm's static pod, and join as learners, as with "kubeadm join". One API server,
controller manager and scheduler run as processes, with kubeadm's flags. The API server knows all three members.
"""

import json
import shutil
import subprocess

import kubeadm
from containers import ADDRESSES, DEPLOY, ETCDCTL, ContainerTest, attempt, output, wait_for

ELECTED = ("kube-controller-manager", "kube-scheduler")
# They renew every 2 s, and give up after 10 s without success. So many renewals take longer than that.
RENEWALS = 7


class ControlPlaneTest(ContainerTest):
    def setUp(self):
        super().setUp()
        self.root = self.folder("node0")
        kubeadm.write_files(self.root, "certs all", "kubeconfig all", "etcd local", "control-plane all")
        for file in self.root.glob("etc/kubernetes/*.conf"):
            file.write_text(file.read_text().replace(kubeadm.PLACEHOLDER, "127.0.0.1"))
        self.kubectl = ("kubectl", f"--kubeconfig={self.root}/etc/kubernetes/super-admin.conf",
                        f"--cache-dir={self.directory}/kubectl", "--request-timeout=30s")
        self.members = []
        self.programs = {}

    def change_membership(self, *arguments):
        """Repeats the change, as kubeadm does, while the cluster is too young or the learner is behind."""
        command = ("podman", "exec", self.members[0].id, *ETCDCTL, *kubeadm.etcdctl_flags(ADDRESSES[0]), "member")
        return wait_for(arguments, lambda: (done := attempt(*command, *arguments)).returncode == 0 and done).stdout

    def add_member(self):
        number = len(self.members)
        name, address = f"node{number}", ADDRESSES[number]
        flags = {"name": name, "listen-client-urls": f"https://{address}:2379",
                 "listen-metrics-urls": f"http://{address}:2381"}
        if number > 0:
            shutil.copytree(self.root / "etc", self.directory / name / "etc")
            added = self.change_membership("add", name, "--learner", f"--peer-urls=https://{address}:2380")
            flags["initial-cluster-state"] = "existing"
            flags["initial-cluster"] = ",".join(f"node{i}=https://{ADDRESSES[i]}:2380" for i in range(number + 1))
        pod = kubeadm.static_pod(self.root, "etcd", address)
        pod["containers"][0]["command"] = kubeadm.with_flags(pod["containers"][0]["command"], flags)
        self.members.append(self.start(*kubeadm.run_arguments(pod, self.directory / name)))
        if number > 0:
            self.change_membership("promote", added.split()[1])
        self.await_member(number)

    def await_member(self, number):
        self.members[number].await_page(f"http://{ADDRESSES[number]}:2381/readyz")

    def start_api_server(self):
        self.start_program("kube-apiserver", {
            "etcd-servers": ",".join(f"https://{address}:2379" for address in ADDRESSES[:len(self.members)]),
            "bind-address": "127.0.0.1",
            # The reconcilers refuse to publish a loopback address.
            "endpoint-reconciler-type": "none",
        })
        wait_for("the API server", lambda: attempt(*self.kubectl, "get", "--raw=/readyz").returncode == 0)

    def start_program(self, name, flags):
        command = kubeadm.static_pod(self.root, name, "127.0.0.1")["containers"][0]["command"]
        command = [word.replace("=/etc/", f"={self.root}/etc/") for word in kubeadm.with_flags(command, flags)]
        with (self.directory / f"{name}.log").open("w") as log:
            self.programs[name] = subprocess.Popen(command, stdout=log, stderr=log)
        self.addCleanup(self.programs[name].wait)
        self.addCleanup(self.programs[name].kill)

    def get(self, *arguments):
        """The result of "kubectl get", or None. Fails if a program has ended, as each does that loses its lease."""
        for name, process in self.programs.items():
            if process.poll() is not None:
                self.fail(f"{name} has ended:\n" + (self.directory / f"{name}.log").read_text()[-3000:])
        result = attempt(*self.kubectl, "get", "--output=json", *arguments)
        return json.loads(result.stdout) if result.returncode == 0 else None

    def leader(self):
        for number, member in enumerate(self.members):
            answer = member.etcdctl(*kubeadm.etcdctl_flags(ADDRESSES[number]), "endpoint", "status", "-w", "json")
            status = json.loads(answer)[0]["Status"]
            if status.get("leader") == status["header"]["member_id"]:
                return number
        raise AssertionError("no leader")

    def lease(self, name):
        return wait_for(f"the lease of {name}", lambda: self.get("--namespace=kube-system", "lease", name))["spec"]

    def holders(self):
        leases = [self.lease(name) for name in ELECTED]
        return [(lease["holderIdentity"], lease["acquireTime"], lease["leaseTransitions"]) for lease in leases]

    def await_renewals(self, count):
        seen = {name: set() for name in ELECTED}

        def renewed():
            for name, times in seen.items():
                times.add(self.lease(name)["renewTime"])
            return all(len(times) > count for times in seen.values())

        wait_for(f"{count} renewals", renewed)

    def assert_controllers_work(self, namespace):
        """Applies the StatefulSet. Its pods must pass the strictest policy, and the scheduler must look at them."""
        output(*self.kubectl, "create", "namespace", namespace)
        output(*self.kubectl, "label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        output(*self.kubectl, "apply", "--namespace", namespace, "--filename", DEPLOY / "kubernetes/etcd.yaml")

        def examined():
            pods = (self.get("--namespace", namespace, "pods") or {"items": []})["items"]
            return [each["reason"] for pod in pods for each in pod["status"].get("conditions", [])]

        wait_for("three pods that lack a node", lambda: examined() == ["Unschedulable"] * 3)

    def test_keeps_its_leases(self):
        for _ in ADDRESSES:
            self.add_member()
        self.start_api_server()
        self.start_program("kube-controller-manager", {"flex-volume-plugin-dir": self.directory / "plugins"})
        self.start_program("kube-scheduler", {})
        holders = self.holders()
        self.assert_controllers_work("before")

        leader = self.leader()
        self.members[leader].kill()
        self.await_renewals(RENEWALS)
        self.assertEqual(self.holders(), holders)
        self.members[leader].start()
        self.await_member(leader)

        for number, member in enumerate(self.members):
            self.assertEqual(member.stop(), 0)
            self.await_renewals(1)
            member.start()
            self.await_member(number)
        self.await_renewals(RENEWALS)
        self.assert_controllers_work("after")
        self.assertEqual(self.holders(), holders)
