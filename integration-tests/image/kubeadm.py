"""What kubeadm writes for deploy/kubeadm/stacked.yaml, with loopback addresses."""

import json

import yaml

from containers import ADDRESSES, DEPLOY, output

# kubeadm refuses to advertise a loopback address. This one is replaced in all that it writes.
PLACEHOLDER = "192.0.2.10"


def write_files(root, *phases):
    """Runs phases of "kubeadm init" with the directory as the root of the node."""
    cluster = yaml.safe_load((DEPLOY / "kubeadm/stacked.yaml").read_text())
    cluster["kubernetesVersion"] = output("kubeadm", "version", "--output=short")
    cluster["controlPlaneEndpoint"] = "127.0.0.1:6443"
    cluster["etcd"]["local"].update(serverCertSANs=ADDRESSES, peerCertSANs=ADDRESSES)
    node = {
        "apiVersion": cluster["apiVersion"],
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": PLACEHOLDER},
        "nodeRegistration": {"name": "node0", "criSocket": "unix:///none.sock"},
    }
    (root / "kubeadm.yaml").write_text(yaml.safe_dump_all([node, cluster]))
    for phase in phases:
        output("kubeadm", "init", "phase", *phase.split(), "--rootfs", root, "--config=/kubeadm.yaml")


def static_pod(root, name, address):
    text = (root / f"etc/kubernetes/manifests/{name}.yaml").read_text()
    return yaml.safe_load(text.replace(PLACEHOLDER, address))["spec"]


def with_flags(command, flags):
    kept = [word for word in command if word.split("=")[0].removeprefix("--") not in flags]
    return kept + [f"--{name}={value}" for name, value in flags.items()]


def run_arguments(pod, root):
    """The arguments of "podman run" for a static pod on the node with this root."""
    container = pod["containers"][0]
    paths = {volume["name"]: root / volume["hostPath"]["path"].lstrip("/") for volume in pod["volumes"]}
    for path in paths.values():
        path.mkdir(parents=True, exist_ok=True)
    mounts = [f"--volume={paths[mount['name']]}:{mount['mountPath']}" for mount in container["volumeMounts"]]
    return [*mounts, f"--entrypoint={json.dumps(container['command'])}", container["image"]]


def etcdctl_flags(address):
    """The flags that kubeadm's guide uses in the pod."""
    pki = "/etc/kubernetes/pki/etcd"
    return [f"--endpoints=https://{address}:2379", f"--cacert={pki}/ca.crt", f"--cert={pki}/peer.crt",
            f"--key={pki}/peer.key"]
