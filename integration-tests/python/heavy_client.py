"""Runs one job of HeavyClientsTest with grpcio. The Java class dev.cairn.it.heavy.Job specifies the steps."""

import asyncio
import json
import os
import sys
from collections import Counter, deque
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import NoReturn

import grpc
from etcd.etcdserverpb import rpc_pb2 as rpc
from etcd.etcdserverpb.rpc_pb2_grpc import KVStub, LeaseStub, WatchStub

EXIT_WRONG = 1
EXIT_REFUSED = 3
EXIT_LEASE_LOST = 4
BATCH = 100

# The renewal of all leases should take at most this many steps of this length.
RENEWAL_STEPS = 10
RENEWAL_STEP_SECONDS = 0.2


@dataclass(frozen=True)
class Job:
    prefix: str
    leases: int
    ttl_seconds: int
    watchers: int
    rounds: int
    burst: int
    burst_value_bytes: int
    lists: int
    list_keys: int
    list_value_bytes: int
    sorted: bool


def end(status: int, reason: object) -> NoReturn:
    print(" ".join(str(reason).split()), flush=True)
    # A normal exit would wait for the thread that reads the standard input.
    os._exit(status)


async def await_others() -> None:
    print("waiting", flush=True)
    await asyncio.to_thread(sys.stdin.readline)


def key(prefix: str, index: int) -> bytes:
    return f"{prefix}{index:07d}".encode()


class Client:
    def __init__(self, job: Job, channel: grpc.aio.Channel) -> None:
        self.job = job
        self.kv = KVStub(channel)
        self.lease = LeaseStub(channel)
        self.watches = WatchStub(channel).Watch()
        self.noise = Path("noise").read_bytes()
        self.lease_ids: list[int] = []
        self.watchers_created = asyncio.Event()
        self.leased, self.small, self.large = (job.prefix + name for name in ("leased/", "small/", "large/"))

    def value(self, index: int, size: int) -> bytes:
        start = index * 4099 % (len(self.noise) // 2)
        return self.noise[start : start + size]

    async def run(self) -> None:
        job = self.job
        async with asyncio.TaskGroup() as tasks:
            renewing = tasks.create_task(self.renew_leases())
            watching = tasks.create_task(self.read_events())
            for first in range(0, job.leases, BATCH):
                await asyncio.gather(*map(self.grant, range(first, min(first + BATCH, job.leases))))
            await self.create_watchers()
            await await_others()
            for turn in range(job.rounds):
                await asyncio.gather(
                    self.write_small_keys(),
                    *(self.write_and_read(index, turn) for index in range(job.burst)),
                    *(self.read_list() for _ in range(job.lists)),
                )
            await watching
            await await_others()
            left = await self.kv.Range(
                rpc.RangeRequest(key=key(self.leased, 0), range_end=key(self.leased, job.leases), count_only=True)
            )
            if left.count != job.leases:
                end(EXIT_LEASE_LOST, f"{left.count} of {job.leases} leases are left")
            renewing.cancel()

    async def grant(self, index: int) -> None:
        lease = await self.lease.LeaseGrant(rpc.LeaseGrantRequest(TTL=self.job.ttl_seconds))
        self.lease_ids.append(lease.ID)
        await self.kv.Put(rpc.PutRequest(key=key(self.leased, index), lease=lease.ID))

    async def renew_leases(self) -> None:
        async with asyncio.TaskGroup() as tasks:
            while True:
                tasks.create_task(self.renew_once(tasks))
                await asyncio.sleep(self.job.ttl_seconds / 3)

    async def renew_once(self, tasks: asyncio.TaskGroup) -> None:
        """Renews every lease, on as many streams as that takes.

        grpcio accepts the next message of a stream only when it has passed the last one to the socket. While large
        requests fill a slow link, one stream therefore carries only a few renewals a second.
        """
        due = deque(self.lease_ids)
        goal_per_step = len(due) / RENEWAL_STEPS
        streams = 1
        while due:
            for _ in range(min(streams, len(due))):
                tasks.create_task(self.renew_on_one_stream(due))
            streams *= 4
            while before := len(due):
                await asyncio.sleep(RENEWAL_STEP_SECONDS)
                if before - len(due) < goal_per_step:
                    break

    async def renew_on_one_stream(self, due: deque[int]) -> None:
        stream = self.lease.LeaseKeepAlive()

        # The queue has a True for each request, and a False after the last.
        expected: asyncio.Queue[bool] = asyncio.Queue()

        async def send() -> None:
            while due:
                expected.put_nowait(True)
                await stream.write(rpc.LeaseKeepAliveRequest(ID=due.popleft()))
            expected.put_nowait(False)

        async def receive() -> None:
            while await expected.get():
                response = await stream.read()
                if not isinstance(response, rpc.LeaseKeepAliveResponse):
                    end(EXIT_REFUSED, "a stream of renewals has ended")
                if response.TTL <= 0:
                    end(EXIT_LEASE_LOST, "a renewed lease has expired")

        await asyncio.gather(send(), receive())
        # The stream is not half-closed earlier, because etcd's proxy would then drop its outstanding responses.
        stream.cancel()

    async def create_watchers(self) -> None:
        requests = [rpc.WatchCreateRequest(key=key(self.large, 0), range_end=key(self.large, self.job.burst))]
        requests += (rpc.WatchCreateRequest(key=key(self.small, index)) for index in range(self.job.watchers))
        for request in requests:
            await self.watches.write(rpc.WatchRequest(create_request=request))
        await self.watchers_created.wait()

    async def read_events(self) -> None:
        versions: Counter[bytes] = Counter()
        uncreated = self.job.watchers + 1
        missing = (self.job.watchers + self.job.burst) * self.job.rounds
        async for response in self.watches:
            if response.canceled:
                end(EXIT_REFUSED, f"a watcher was cancelled: {response.cancel_reason}")
            uncreated -= response.created
            if uncreated == 0:
                self.watchers_created.set()
            for event in response.events:
                versions[event.kv.key] += 1
                if event.kv.version != versions[event.kv.key]:
                    end(EXIT_WRONG, f"an event of {event.kv.key!r} was skipped or repeated")
            missing -= len(response.events)
            if missing == 0:
                return
        end(EXIT_REFUSED, "the stream of watchers has ended")

    async def write_small_keys(self) -> None:
        for first in range(0, self.job.watchers, BATCH):
            indexes = range(first, min(first + BATCH, self.job.watchers))
            puts = [rpc.RequestOp(request_put=rpc.PutRequest(key=key(self.small, index))) for index in indexes]
            await self.kv.Txn(rpc.TxnRequest(success=puts))

    async def write_and_read(self, index: int, turn: int) -> None:
        value = self.value(index + turn, self.job.burst_value_bytes)
        await self.kv.Put(rpc.PutRequest(key=key(self.large, index), value=value))
        response = await self.kv.Range(rpc.RangeRequest(key=key(self.large, index)))
        if [each.value for each in response.kvs] != [value]:
            end(EXIT_WRONG, f"large key {index} does not have the value that was written")

    async def read_list(self) -> None:
        request = rpc.RangeRequest(key=key("/list/", 0), range_end=key("/list/", self.job.list_keys))
        if self.job.sorted:
            request.sort_target, request.sort_order = rpc.RangeRequest.VALUE, rpc.RangeRequest.ASCEND
        found = (await self.kv.Range(request)).kvs
        if len(found) != self.job.list_keys:
            end(EXIT_WRONG, f"a list has {len(found)} of {self.job.list_keys} keys")
        for each in found:
            if each.value != self.value(int(each.key.removeprefix(b"/list/")), self.job.list_value_bytes):
                end(EXIT_WRONG, f"a list has a wrong value for {each.key!r}")
        if any(a >= b for a, b in pairwise(each.value if self.job.sorted else each.key for each in found)):
            end(EXIT_WRONG, "a list is out of order")


def connect(url: str) -> grpc.aio.Channel:
    scheme, target = url.split("://")
    # By default, grpcio refuses a response of more than 4 MiB.
    options = [("grpc.max_receive_message_length", -1)]
    if scheme == "http":
        return grpc.aio.insecure_channel(target, options)
    files = (Path(name).read_bytes() for name in ("ca.crt", "client.key", "client.crt"))
    return grpc.aio.secure_channel(target, grpc.ssl_channel_credentials(*files), options)


async def main(url: str, job: Job) -> None:
    async with connect(url) as channel:
        try:
            await Client(job, channel).run()
        # A write to a stream that the server has ended raises InvalidStateError.
        except* (grpc.RpcError, asyncio.InvalidStateError) as failures:
            end(EXIT_REFUSED, failures.exceptions)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], Job(**json.loads(sys.argv[2]))))
