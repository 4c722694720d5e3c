"""Goal: the chart renders valid objects that keep its promises, and refuses bad values with a reason.

Method: "helm template" with each *-values.yaml of this directory, alone and inside a parent chart. deploy/check runs
this file, and provides helm and the Python libraries. integration-tests/node has the tests that run the chart.
"""

import functools
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import kubernetes_validate
import yaml

HERE = Path(__file__).resolve().parent
CHART = HERE.parent
EXAMPLES = sorted(path.name.removesuffix("-values.yaml") for path in HERE.glob("*-values.yaml"))
PASSWORD = "--set=auth.rbac.rootPassword=secret"
KUBERNETES = "1.34"
CUSTOM_KINDS = {"Certificate", "PodMonitor", "PrometheusRule"}


def helm(*arguments, values=None):
    command = ["helm", *map(str, arguments), *(["--values=-"] if values else [])]
    return subprocess.run(command, input=yaml.dump(values), capture_output=True, text=True, timeout=60, check=False)


def render(*options, chart=CHART, values=None):
    """Returns the objects of the release "r", by "KIND/NAME"."""
    result = helm("template", "r", chart, "--namespace=space", *options, values=values)
    if result.returncode:
        raise AssertionError(result.stderr)
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in yaml.safe_load_all(result.stdout) if each}


@functools.cache
def example(name, *options):
    return render(f"--values={HERE}/{name}-values.yaml", *options)


def pods(objects):
    """Returns the pods and the templates of pods, by the kind of their object. The hook's job has the kind "Hook"."""
    return {
        "Hook" if key.endswith("-trim") else each["kind"]: each["spec"].get("template", each)
        for key, each in objects.items()
        if each["kind"] in ("StatefulSet", "Job", "Pod")
    }


def containers(pod):
    return pod["spec"].get("initContainers", []) + pod["spec"]["containers"]


def variables(container):
    return {variable["name"]: variable.get("value") for variable in container["env"]}


def set_path(values, path, value):
    *parents, last = path.split(".")
    for key in parents:
        values = values.setdefault(key, {})
    values[last] = value


class ExamplesTest(unittest.TestCase):
    maxDiff = None

    def test_lint_passes(self):
        for name in EXAMPLES:
            result = helm("lint", "--strict", CHART, f"--values={HERE}/{name}-values.yaml")
            self.assertEqual(result.returncode, 0, result.stdout)

    def test_objects_meet_the_schemas_of_kubernetes(self):
        for name in EXAMPLES:
            for key, each in example(name).items():
                if each["kind"] not in CUSTOM_KINDS:
                    with self.subTest(example=name, object=key):
                        kubernetes_validate.validate(each, KUBERNETES, strict=True)

    def test_an_upgrade_renders_the_same_as_an_installation(self):
        for name in EXAMPLES:
            self.assertEqual(example(name), example(name, "--is-upgrade"))

    def test_no_template_depends_on_the_cluster_or_on_chance(self):
        forbidden = r"\b(lookup|IsInstall|IsUpgrade|Release\.Revision|now|uuidv4|(rand|gen)[A-Z]\w+)\b"
        for template in (CHART / "templates").iterdir():
            self.assertEqual(re.findall(forbidden, template.read_text()), [], template)

    def test_scaling_restarts_no_member(self):
        for name in EXAMPLES:
            one, five = (example(name, f"--set=replicaCount={count}") for count in (1, 5))
            self.assertEqual(pods(one)["StatefulSet"], pods(five)["StatefulSet"])
            self.assertEqual(five["ConfigMap/r-etcd-members"]["data"]["ETCD_INITIAL_CLUSTER"].count("="), 5)

    def test_the_hook_keeps_exactly_the_listed_members(self):
        objects = example("secrets")
        members = objects["ConfigMap/r-etcd-members"]["data"]["ETCD_INITIAL_CLUSTER"]
        for job in "Hook", "Job":
            self.assertEqual(f"--keep={members}", containers(pods(objects)[job])[0]["args"][0])
        own = variables(containers(pods(objects)["StatefulSet"])[0])
        entry = f"{own['ETCD_NAME']}={own['ETCD_INITIAL_ADVERTISE_PEER_URLS']}"
        self.assertEqual(members.split(","), [entry.replace("$(POD_NAME)", f"r-etcd-{n}") for n in range(5)])

    def test_the_hook_also_asks_the_pods_that_go(self):
        arguments = containers(pods(example("minimal"))["Hook"])[0]["args"]
        urls = (f"http://r-etcd-{n}.r-etcd-headless.space.svc.cluster.local:2379" for n in range(5))
        self.assertIn(f"--endpoints={','.join(urls)}", arguments)

    def test_members_that_expect_a_restore_never_bootstrap(self):
        for name, state in ("minimal", "new"), ("secrets", "existing"):
            self.assertEqual(example(name)["ConfigMap/r-etcd-members"]["data"]["ETCD_INITIAL_CLUSTER_STATE"], state)

    def test_the_lifetime_of_tokens_applies_without_a_key(self):
        server = containers(pods(render(PASSWORD, "--set=auth.token.ttl=1h30m"))["StatefulSet"])[0]
        self.assertEqual(variables(server)["ETCD_AUTH_TOKEN_TTL"], "5400")

    def test_selectors_match_only_members(self):
        objects = example("operators")
        selectors = [
            objects["Service/r-etcd"]["spec"]["selector"],
            objects["Service/r-etcd-headless"]["spec"]["selector"],
            objects["PodDisruptionBudget/r-etcd"]["spec"]["selector"]["matchLabels"],
            objects["PodMonitor/r-etcd"]["spec"]["selector"]["matchLabels"],
        ]
        labels = {kind: pod["metadata"]["labels"].items() for kind, pod in pods(objects).items()}
        self.assertEqual(len(labels), 4)
        for selector in selectors:
            self.assertEqual([kind for kind in labels if selector.items() <= labels[kind]], ["StatefulSet"])

    def test_the_network_policy_admits_the_hooks(self):
        objects = example("operators")
        clients = objects["NetworkPolicy/r-etcd"]["spec"]["ingress"][1]["from"][0]["podSelector"]["matchLabels"]
        for kind in "Hook", "Job", "Pod":
            self.assertLessEqual(clients.items(), pods(objects)[kind]["metadata"]["labels"].items())

    def test_the_peer_port_admits_the_members_and_the_jobs(self):
        objects = example("operators")
        sources = objects["NetworkPolicy/r-etcd"]["spec"]["ingress"][0]["from"]
        admitted = {
            kind
            for kind, pod in pods(objects).items()
            for source in sources
            if source["podSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
        }
        self.assertEqual(admitted, {"StatefulSet", "Hook", "Job"})

    def test_the_services_select_the_pods_of_bitnamis_chart_8(self):
        for name in "r-etcd", "r-etcd-headless":
            selector = example("operators")[f"Service/{name}"]["spec"]["selector"]
            self.assertEqual(selector, {"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": "r"})

    def test_the_job_gets_a_new_name_whenever_the_pods_change(self):
        changes = "logLevel=info", "logLevel=debug", "replicaCount=5", "image.tag=other", "hooks.podLabels.a=b"
        keys = (key for each in changes for key in render(PASSWORD, f"--set={each}"))
        names = {key for key in keys if key.startswith("Job/r-etcd-trim-")}
        self.assertEqual(len(names), len(changes))

    def test_the_hooks_and_the_role_can_be_turned_off(self):
        objects = render(PASSWORD, "--set=hooks.enabled=false,hooks.restartStuckPods=false")
        self.assertNotIn("helm.sh/hook", str(objects))
        self.assertNotIn("Role/r-etcd-trim", objects)
        self.assertEqual([pod["spec"]["automountServiceAccountToken"] for pod in pods(objects).values()], [False] * 2)

    def test_openshift_is_detected_only_on_request(self):
        auto, api = "--set=global.compatibility.openshift.adaptSecurityContext=auto", "-a=security.openshift.io/v1"
        for options, has_user in ([auto, api], False), ([auto], True), ([api], True):
            context = pods(render(PASSWORD, *options))["StatefulSet"]["spec"]["securityContext"]
            self.assertEqual("runAsUser" in context, has_user)

    def test_all_pods_are_restricted(self):
        for name in EXAMPLES:
            for pod in pods(example(name)).values():
                for container in containers(pod):
                    context = pod["spec"]["securityContext"] | container["securityContext"]
                    self.assertTrue(context["runAsNonRoot"])
                    self.assertFalse(context["allowPrivilegeEscalation"])
                    self.assertEqual(context["seccompProfile"], {"type": "RuntimeDefault"})
                    self.assertEqual(context["capabilities"], {"drop": ["ALL"]})

    def test_each_file_is_in_a_secret_that_is_mounted_whole(self):
        for name in EXAMPLES:
            for pod in pods(example(name)).values():
                secrets = {volume["name"] for volume in pod["spec"]["volumes"] if "secret" in volume}
                for container in containers(pod):
                    mounts = [mount for mount in container["volumeMounts"] if mount["name"] in secrets]
                    whole = {mount["mountPath"] for mount in mounts if "subPath" not in mount}
                    self.assertEqual(set(re.findall(r"(/etc/etcd/\w+)/", str(container))) - whole, set())

    def test_each_variable_is_a_flag_of_the_server(self):
        flags = re.findall(r"^\| `--([\w-]+)`", (CHART / "../../docs/reference/flags.md").read_text(), re.MULTILINE)
        known = {"ETCD_" + flag.upper().replace("-", "_") for flag in flags}
        for name in EXAMPLES:
            used = variables(containers(pods(example(name))["StatefulSet"])[0])
            self.assertEqual({variable for variable in used if variable.startswith("ETCD_")} - known, set())

    def test_large_numbers_keep_their_digits(self):
        self.assertIn("--to-revision=3144932954500", containers(pods(example("secrets"))["StatefulSet"])[0]["args"])
        member = containers(pods(example("operators"))["StatefulSet"])[-1]
        self.assertEqual(variables(member)["ETCD_AUTO_COMPACTION_RETENTION"], "1000000")

    def test_the_alerts_are_ours_and_select_only_this_release(self):
        objects = example("operators")
        job = objects["PodMonitor/r-etcd"]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]
        ours = (CHART / "../prometheus/etcd-rules.yml").read_text().replace('job=~".*etcd.*"', f'job="{job}"')
        groups = objects["PrometheusRule/r-etcd"]["spec"]["groups"][:-1]
        self.assertEqual(groups, yaml.safe_load(ours)["groups"])
        self.assertEqual([rule for group in groups for rule in group["rules"] if job not in rule["expr"]], [])


class ValuesTest(unittest.TestCase):
    maxDiff = None

    def refusal(self, *options, values=None):
        result = helm("template", "r", CHART, PASSWORD, *options, values=values)
        self.assertNotEqual(result.returncode, 0)
        return result.stderr

    def test_refuses_bad_values_with_the_reason(self):
        for line in (HERE / "refused.txt").read_text().splitlines()[1:]:
            setting, reason = line.split(" | ")
            with self.subTest(setting):
                self.assertIn(reason, self.refusal(f"--set={setting}"))

    def test_refuses_each_value_of_bitnami_that_would_be_ignored(self):
        rows = yaml.safe_load((CHART / "files/bitnami.yaml").read_text())
        refused, accepted = {}, {}
        for row in rows:
            for path in row["values"]:
                set_path(refused, path, "something")
                set_path(accepted, path, row.get("accept", [""])[0])
        reasons = self.refusal(values=refused)
        for row in rows:
            for path in row["values"]:
                self.assertRegex(reasons, f"\n- {re.escape(path)} .*: {re.escape(row['advice'])}\n")
        self.assertEqual(render(PASSWORD, values=accepted), render(PASSWORD))

    def test_takes_null_for_each_value_that_is_empty_by_default(self):
        def nulls(values):
            nested = {key: nulls(value) for key, value in values.items() if value and isinstance(value, dict)}
            return nested | {key: None for key, value in values.items() if value in ("", [], {})}

        values = nulls(yaml.safe_load((CHART / "values.yaml").read_text()))
        self.assertEqual(render(PASSWORD, values=values), render(PASSWORD))


class SubchartTest(unittest.TestCase):
    """The parent has the chart twice, once under an alias."""

    def render(self, values):
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CHART, parent / "charts/etcd")
        dependencies = [
            {"name": "etcd", "version": ">=0.0.0-0", "condition": "etcd.enabled"},
            {"name": "etcd", "version": ">=0.0.0-0", "condition": "store.enabled", "alias": "store"},
        ]
        chart = {"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": dependencies}
        (parent / "Chart.yaml").write_text(yaml.dump(chart))
        (parent / "values.yaml").write_text(yaml.dump({"store": {"enabled": False}} | values))
        (parent / "templates").mkdir()
        (parent / "templates/client.yaml").write_text("""{{ if .Values.etcd.enabled }}
apiVersion: v1
kind: ConfigMap
metadata: {name: client}
data: {secret: {{ template "common.names.fullname" .Subcharts.etcd }}}
{{ end }}""")
        return render(chart=parent)

    def test_has_the_names_that_parents_expect(self):
        objects = self.render({"etcd": {"enabled": True, "auth": {"rbac": {"rootPassword": "secret"}}}})
        secret = objects["ConfigMap/client"]["data"]["secret"]
        self.assertEqual(objects[f"Secret/{secret}"]["data"], {"etcd-root-password": "c2VjcmV0"})
        self.assertLessEqual({"StatefulSet/r-etcd", "Service/r-etcd", "Service/r-etcd-headless"}, objects.keys())

    def test_takes_the_values_that_parents_keep_for_themselves(self):
        plain = {"enabled": True, "auth": {"rbac": {"create": False}}}
        theirs = yaml.safe_load("""
            enabled: true
            name: etcd
            prefix: /apisix
            timeout: 30
            externalUrl: ""
            localpvScConfig: {enabled: true}
            client: {secureTransport: false}
            peer: {secureTransport: false}
            debug: false
            auth: {rbac: {create: false, enabled: false, allowNoneAuthentication: true}, tls: {enabled: false}}
            persistence: {storageClass: null, accessMode: ReadWriteOnce, reclaimPolicy: Delete}
            service: {port: 2379, peerPort: 2380, nodePorts: {clientPort: 31379, peerPort: ""}}
        """)
        self.assertEqual(self.render({"etcd": theirs}), self.render({"etcd": plain}))

    def test_renders_nothing_while_it_is_disabled(self):
        self.assertEqual(self.render({"etcd": {"enabled": False}}), {})

    def test_an_alias_is_a_cluster_of_its_own(self):
        values = {"enabled": True, "auth": {"rbac": {"create": False}}, "metrics": {"podMonitor": {"enabled": True}}}
        objects = self.render({"etcd": values, "store": values})
        self.assertEqual(objects["Service/r-store"]["spec"]["selector"]["app.kubernetes.io/name"], "store")
        self.assertEqual(objects["Service/r-etcd"]["spec"]["selector"]["app.kubernetes.io/name"], "etcd")
        relabeling = objects["PodMonitor/r-store"]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]
        self.assertEqual(relabeling["replacement"], "space/r-store-etcd")

    def test_follows_the_global_values(self):
        shared = {
            "imageRegistry": "registry.example.com",
            "imagePullSecrets": ["one", {"name": "two"}],
            "defaultStorageClass": "fast",
            "compatibility": {"openshift": {"adaptSecurityContext": "force"}},
            "ofAnotherChart": True,
        }
        objects = self.render({"global": shared, "etcd": {"auth": {"rbac": {"create": False}}}})
        claim = objects["StatefulSet/r-etcd"]["spec"]["volumeClaimTemplates"][0]
        self.assertEqual(claim["spec"]["storageClassName"], "fast")
        for pod in pods(objects).values():
            self.assertEqual(pod["spec"]["imagePullSecrets"], [{"name": "one"}, {"name": "two"}])
            self.assertRegex(containers(pod)[0]["image"], r"^registry\.example\.com/cairn/etcd:.*-cairn\.")
            self.assertNotIn("runAsUser", pod["spec"]["securityContext"])


if __name__ == "__main__":
    unittest.main()
