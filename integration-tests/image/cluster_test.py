"""Goal: the compose file forms a cluster that survives restarts and a lost volume, and never forms a second one.

Method: podman runs three containers with its settings. The containers share one network, so each member has a
loopback address in place of 0.0.0.0, and its name resolves to that address.
"""

import json
import os

from containers import ADDRESSES, DEPLOY, ContainerTest, output, page, wait_for


class ClusterTest(ContainerTest):
    def setUp(self):
        super().setUp()
        self.services = compose_services()
        self.assertEqual(sum("build" in service for service in self.services.values()), 1)

    def start_member(self, number):
        hosts = [f"--add-host={name}:{address}" for name, address in zip(self.services, ADDRESSES, strict=True)]
        words = service_arguments(list(self.services.values())[number])
        return self.start(*hosts, *(word.replace("0.0.0.0", ADDRESSES[number]) for word in words))

    def remove_with_volume(self, member):
        [volume] = [mount["Name"] for mount in member.inspect()["Mounts"] if mount["Type"] == "volume"]
        member.remove()
        output("podman", "volume", "rm", volume)

    def assert_whole(self, members):
        for number, member in enumerate(members):
            member.await_page(health(number))
            keys = member.etcdctl(f"--endpoints={ADDRESSES[number]}:2379", "get", "key", "--prefix", "-w", "json")
            self.assertEqual(json.loads(keys)["count"], 6)
            self.assertEqual(member.health_check().stdout.strip(), '{"health":"true","reason":""}')
        # Uses the advertised URLs.
        answers = members[0].etcdctl(f"--endpoints={ADDRESSES[0]}:2379", "endpoint", "health", "--cluster")
        self.assertEqual(answers.count("is healthy"), 3)

    def assert_waiting(self, members):
        for member in members:
            wait_for("a member that waits", lambda: "join: waiting" in member.log())
        for number in range(len(members)):
            self.assertIsNone(page(health(number)))

    def restart_in_turn(self, members):
        """Stops and kills each member in turn, and writes while it is away."""
        for turn in range(6):
            away, other = turn % 3, (turn + 1) % 3
            if turn < 3:
                self.assertEqual(members[away].stop(), 0)
            else:
                members[away].kill()
            # A write that reaches a dead leader is lost, so this waits for the next leader.
            members[other].await_page(health(other))
            members[other].etcdctl(f"--endpoints={ADDRESSES[other]}:2379", "put", f"key{turn}", "value")
            members[away].start().await_page(health(away))

    def test_keeps_its_data(self):
        members = [self.start_member(number) for number in range(3)]
        for number, member in enumerate(members):
            member.await_page(health(number))
            self.assertEqual(member.execute("id", "-u"), "65532")
            self.assertTrue(member.maps_class_cache())
        self.restart_in_turn(members)
        self.assert_whole(members)

        self.remove_with_volume(members[1])
        members[1] = self.start_member(1)
        wait_for("the repair", lambda: "repair: finished" in members[1].log())
        self.assert_whole(members)

    def test_bootstraps_only_with_all_members(self):
        members = [self.start_member(number) for number in range(2)]
        self.assert_waiting(members)
        self.start_member(2).await_page(health(2))

    def test_bootstraps_no_cluster_if_one_should_exist(self):
        self.services = compose_services(ETCD_INITIAL_CLUSTER_STATE="existing")
        self.assert_waiting([self.start_member(number) for number in range(3)])


def compose_services(**variables):
    command = ("docker-compose", "--file", DEPLOY / "compose/compose.yaml", "config", "--format=json")
    return json.loads(output(*command, env={**os.environ, **variables}))["services"]


def health(number):
    return f"http://{ADDRESSES[number]}:2379/health"


def service_arguments(service):
    return [
        f"--user={service['user']}",
        f"--read-only={service['read_only']}",
        "--read-only-tmpfs=false",
        *(f"--cap-drop={capability}" for capability in service["cap_drop"]),
        *(f"--security-opt={option}" for option in service["security_opt"]),
        *(f"--tmpfs={path}" for path in service["tmpfs"]),
        *(f"--volume={volume['source']}:{volume['target']}" for volume in service["volumes"]),
        *(f"--env={name}={value}" for name, value in service["environment"].items()),
        service["image"],
    ]
