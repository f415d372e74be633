"""What is measured: local clusters, and what the system tells of their processes."""

import contextlib
import os
import platform
import re
import socket
import subprocess
import sys
import time

# Names of targets.
ONE_NODE = "coterie, clients at one node"
ALL_NODES = "coterie, clients at all nodes"


class Target:
    """Processes that serve Redis' protocol, and the ports at which clients come. `directory`: of a local cluster."""

    def __init__(self, name, pids, ports, directory=None):
        self.name, self.pids, self.ports, self.directory = name, pids, ports, directory

    def through_one(self):
        return Target(ONE_NODE, self.pids, self.ports[:1], self.directory)


@contextlib.contextmanager
def cluster(coterie, directory, nodes, settings=(), environment=None):
    up = [coterie, "local", "up", "--data", directory, "--nodes", str(nodes), "--base-port", "0", "--detach"]
    told = subprocess.run(up + ["--durability", "fsync", *settings], env=environment, check=True, capture_output=True, text=True).stdout
    try:
        pids = [pid_of(directory, f"n{i + 1}") for i in range(nodes)]
        yield Target(ALL_NODES, pids, redis_ports(told), directory)
    finally:
        subprocess.run([coterie, "local", "down", "--data", directory], check=True, stdout=subprocess.DEVNULL)


def redis_ports(told):
    """Of the nodes that `coterie local` says have come up, in the order of their names. They lie 1000 below those for peers."""
    return sorted(int(port) - 1_000 for port in re.findall(r"peer \S+:(\d+)", told))


def pid_of(directory, node):
    with open(f"{directory}/{node}/pid", encoding="utf-8") as file:
        return int(file.read().split()[0])


def inflict(options, target, fault):
    """`fault`: in the words of `coterie local`. Gives what that prints."""
    return subprocess.run([options.coterie, "local", *fault.split(), "--data", target.directory], check=True, capture_output=True, text=True).stdout


def processor_seconds(pid):
    """Of all threads, in user and system mode: fields 14 and 15 of proc_pid_stat(5)."""
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def beside_host(run):
    """What `run` tells; and `stolenPercent`: for how much of the processors' time something was to run, and the machine's host ran something else."""

    def ticks():
        """proc_stat(5): the eighth is what was stolen, and those behind it are contained in the others."""
        with open("/proc/stat", encoding="utf-8") as file:
            return list(map(int, file.readline().split()[1:9]))

    before, result = ticks(), run()
    passed = [now - was for now, was in zip(ticks(), before)]
    return result | {"stolenPercent": 100 * passed[7] / max(sum(passed), 1)}


def resident_bytes(pid):
    with open(f"/proc/{pid}/statm", encoding="utf-8") as file:
        return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def peak_resident_bytes(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8") as file:
        return int(re.search(r"VmHWM:\s*(\d+) kB", file.read()).group(1)) << 10


def machine():
    with open("/proc/cpuinfo", encoding="utf-8") as file:
        model = re.search(r"model name\s*: (.*)", file.read())
    return {
        "processor": model.group(1) if model else platform.machine(),
        "cores": os.cpu_count(),
        "system": platform.platform(),
    }


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def await_port(port, process):
    while process.poll() is None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=1):
            return
        time.sleep(0.01)
    sys.exit(f"{process.args[0]} did not start")
