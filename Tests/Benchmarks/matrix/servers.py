"""The servers that are measured: their ports, their CPU time, and how Valkey is started."""

import binascii
import contextlib
import os
import subprocess
import time
from array import array
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from clusters import await_port, free_port
from local import cluster
from resp_connection import Connection

from .operations import numeral

# A local cluster's ports lie at fixed distances from the port for Redis' protocol.
PORT_OFFSETS = {"valkey": 0, "redis": 0, "native": 1_000, "http": 2_000, "riak": 2_100}
# CLUSTER names each node's second port.
CLUSTER_PORT_OFFSET = 100
NO_VALKEY = """valkey-server is not on the path. Install Valkey 8 or later, for example with one of
    conda install -c conda-forge valkey-server
    apt install valkey-server
or measure Coterie alone: make bench BENCH_FLAGS=--no-valkey"""


@dataclass(eq=False)
class Servers:
    pids: list[int]
    redis_ports: list[int]
    _owned: dict[int, list[bytes]] = field(default_factory=dict)

    def ports(self, protocol: str) -> list[int]:
        return [port + PORT_OFFSETS[protocol] for port in self.redis_ports]

    def cpu_seconds(self) -> float:
        """Of all threads of all processes. The clock's number is what clock_getcpuclockid(3) gives on Linux."""
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids)

    def settle(self, step: float, most_seconds: float) -> None:
        """Waits for the work that a load has left, until a `step` of seconds takes under a tenth of a core."""
        deadline = time.monotonic() + most_seconds
        while time.monotonic() < deadline:
            before = self.cpu_seconds()
            time.sleep(step)
            if self.cpu_seconds() - before < step / 10:
                return

    def owned_keys(self, keys: int) -> list[bytes]:
        """For each port, the keys that a cluster-aware client sends there. A key's number is its hash tag."""
        if keys not in self._owned:
            port_of = {}
            for first, last, (_, port, *_), *_ in Connection(self.redis_ports[0])("CLUSTER", "SLOTS"):
                port_of |= dict.fromkeys(range(first, last + 1), port - CLUSTER_PORT_OFFSET)
            owned = {port: array("I") for port in self.redis_ports}
            for key in range(keys):
                owned[port_of[binascii.crc_hqx(numeral(key).encode(), 0) % 16_384]].append(key)
            self._owned[keys] = [numbers.tobytes() for numbers in owned.values()]
        return self._owned[keys]


@contextlib.contextmanager
def coterie(binary: str, directory: str, nodes: int) -> Iterator[Servers]:
    with cluster(Path(binary), nodes, within=Path(directory)) as made:
        yield Servers(made.pids(), made.ports("redis"))


@contextlib.contextmanager
def valkey(directory: str) -> Iterator[Servers]:
    """A primary and two replicas that fsync every write. Clients use the primary."""
    with contextlib.ExitStack() as stack:
        pid, port = stack.enter_context(valkey_server(f"{directory}/primary"))
        follow = ("--replicaof", "127.0.0.1", str(port))
        replicas = [stack.enter_context(valkey_server(f"{directory}/replica{n}", *follow))[0] for n in (1, 2)]
        client = Connection(port)
        client("SET", "ready", 1)
        if client("WAITAOF", 1, 2, 20_000) != [1, 2]:
            raise SystemExit("Valkey's replicas did not connect")
        yield Servers([pid, *replicas], [port])


@contextlib.contextmanager
def valkey_server(directory: str, *more: str) -> Iterator[tuple[int, int]]:
    """It never rewrites its log: the CPU time of a child process would not be counted."""
    os.makedirs(directory)
    port = free_port()
    arguments = ["valkey-server", "--port", str(port), "--bind", "127.0.0.1", "--dir", directory, "--save", ""]
    arguments += ["--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"]
    process = subprocess.Popen([*arguments, "--repl-diskless-sync-delay", "0", *more], stdout=subprocess.DEVNULL)
    try:
        await_port(port, process)
        yield process.pid, port
    finally:
        process.kill()
        process.wait()
