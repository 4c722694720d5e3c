"""Containers of the image for tests. All share the network of the tests, which has only the loopback interface."""

import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.request
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
DEPLOY = REPOSITORY / "deploy"
IMAGE = re.search(r"docker build .* -t (\S+)", (DEPLOY / "container/README.md").read_text())[1]
ADDRESSES = ["127.0.0.11", "127.0.0.12", "127.0.0.13"]
LIMIT_SECONDS = 120
RUN = ("podman", "run", "--pull=never", "--network=host", "--no-healthcheck")
ETCDCTL = ("etcdctl", "--dial-timeout=30s", "--command-timeout=30s")


def attempt(*command, **options):
    """Runs a command. Its result has both of its outputs in "stdout"."""
    return subprocess.run(
        [str(word) for word in command],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=LIMIT_SECONDS,
        **options,
    )


def output(*command, **options):
    result = attempt(*command, **options)
    if result.returncode != 0:
        raise AssertionError(f"status {result.returncode} of {result.args}:\n{result.stdout}")
    return result.stdout.strip()


def wait_for(what, condition):
    """Returns the first true value of the condition."""
    deadline = time.monotonic() + LIMIT_SECONDS
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {LIMIT_SECONDS} s: {what}")
        time.sleep(0.2)
    return value


def page(url, seconds=20):
    """The body of a successful response, or None."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=seconds) as response:
            return response.read().decode()
    except OSError:
        return None


@contextlib.contextmanager
def writing(*etcdctl):
    """Runs a client meanwhile, and then checks that all of its acknowledged writes are there."""
    acknowledged, stopping = set(), threading.Event()

    def write():
        while not stopping.wait(1):
            key = f"written/{time.monotonic_ns()}"
            if attempt(*etcdctl, "put", key, "value").returncode == 0:
                acknowledged.add(key)

    client = threading.Thread(target=write)
    client.start()
    try:
        yield
    finally:
        stopping.set()
        client.join()
    lost = acknowledged - set(output(*etcdctl, "get", "written/", "--prefix", "--keys-only").split())
    if lost or not acknowledged:
        raise AssertionError(f"of {len(acknowledged)} acknowledged writes, these are lost: {lost}")


@functools.cache
def health_command():
    return json.loads(output("podman", "inspect", "--format={{json .HealthCheck.Test}}", IMAGE))[1:]


class Container:
    def __init__(self, identifier):
        self.id = identifier

    @staticmethod
    def run(*arguments):
        """Takes the arguments of "podman run"."""
        return Container(output(*RUN, "--detach", *arguments).splitlines()[-1])

    def inspect(self):
        return json.loads(output("podman", "inspect", self.id))[0]

    def log(self):
        return output("podman", "logs", self.id)

    def process_file(self, name):
        return Path(f"/proc/{self.inspect()['State']['Pid']}/{name}").read_text()

    def maps_class_cache(self):
        return "/opt/cairn/cache/classes-" in self.process_file("maps")

    def execute(self, *command):
        return output("podman", "exec", self.id, *command)

    def etcdctl(self, *arguments):
        return self.execute(*ETCDCTL, *arguments)

    def health_check(self):
        """Runs the image's check. Podman itself would need systemd to schedule it."""
        return attempt("podman", "exec", self.id, *health_command())

    def await_page(self, url="http://127.0.0.1:2379/health"):
        # A call of podman for each attempt would take as much CPU as the start that it waits for.
        process = Path(f"/proc/{self.inspect()['State']['Pid']}")

        def serves():
            if page(url) is not None:
                return True
            if not process.exists() and not self.inspect()["State"]["Running"]:
                raise AssertionError(f"the container has ended:\n{self.log()[-3000:]}")
            return False

        wait_for(url, serves)
        return self

    def await_end(self):
        return int(output("podman", "wait", self.id))

    def start(self):
        output("podman", "start", self.id)
        return self

    def stop(self):
        """Sends SIGTERM, and returns the exit code."""
        output("podman", "stop", "--time=60", self.id)
        return self.await_end()

    def kill(self):
        output("podman", "kill", self.id)
        self.await_end()

    def remove(self, grace_seconds=0):
        output("podman", "rm", "--force", "--ignore", "--volumes", f"--time={grace_seconds}", self.id)


class ContainerTest(unittest.TestCase):
    """Gives each test a directory, and removes its containers and volumes."""

    def setUp(self):
        self.directory = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)
        self.addCleanup(output, "podman", "volume", "prune", "--force")

    def start(self, *arguments):
        container = Container.run(*arguments)
        self.addCleanup(container.remove)
        return container

    def folder(self, name, owner=0, group=0):
        path = self.directory / name
        path.mkdir(mode=0o700, parents=True)
        os.chown(path, owner, group)
        return path
