#!/usr/bin/env python3
"""A cluster of three beside a plain redis-server, under the same redis-benchmark in one sitting: `make bench`.

Every load runs for both in turn, several times; what is told are medians, the spread between the slowest and the fastest
round, and the processor time that an operation takes in each process. Nothing but Python's standard library is needed.
"""

import argparse
import contextlib
import json
import os
import platform
import re
import socket
import subprocess
import sys
import tempfile
import time
from statistics import median

KEYS = 100_000
VALUE_BYTES = 100
CLIENTS = 50
# What is asked of a ratio to Redis at least, and what is aimed at.
LOADS = [
    ("SET", 1, 0.45, 0.7),
    ("GET", 1, 0.5, 0.75),
    ("SET", 16, 0.25, 0.6),
    ("GET", 16, 0.35, 0.7),
]


def main():
    options = parse_options()
    with contextlib.ExitStack() as stack:
        scratch = stack.enter_context(tempfile.TemporaryDirectory())
        redis = stack.enter_context(redis_server())
        nodes = stack.enter_context(cluster(options.coterie, f"{scratch}/three", nodes=3))
        idle_bytes = [resident_bytes(pid) for pid in nodes.pids]
        targets = [redis, nodes] + ([nodes.through_all()] if not options.quick else [])
        loads = compare(targets, options)
        memory = (idle_bytes, [resident_bytes(pid) for pid in nodes.pids])
        native = [] if options.quick else native_client(options, f"{scratch}/three")
        nodes.stop()
        launches = [launch_seconds(options.coterie, f"{scratch}/five-{i}") for i in range(options.rounds)]
    report = {
        "machine": machine(),
        "loads": loads,
        "nativeClient": native,
        "launchOfFiveSeconds": {"median": median(launches), "all": launches},
        "residentBytes": {"idle": median(memory[0]), f"with{KEYS}Keys": median(memory[1])},
    }
    with open(options.json, "w", encoding="utf-8") as file:
        json.dump(report, file, indent=2)
    show(report)
    print(f"\nall figures: {options.json}")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--coterie", default=".build/release/coterie", help="the binary")
    parser.add_argument("--rounds", type=int, default=3, help="how often each load runs")
    parser.add_argument("--seconds", type=float, default=1.5, help="about how long each time")
    parser.add_argument("--quick", action="store_true", help="the four loads through one node, nothing else")
    parser.add_argument("--json", default="bench-results.json", help="where all figures go")
    return parser.parse_args()


# What is measured


class Target:
    """Processes that serve Redis' protocol, and the ports at which clients come."""

    def __init__(self, name, pids, ports, stop=lambda: None):
        self.name, self.pids, self.ports, self.stop = name, pids, ports, stop

    def through_all(self):
        return Target(f"{self.name}, clients at all nodes", self.pids, self.all_ports)


@contextlib.contextmanager
def redis_server():
    port = free_port()
    arguments = ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"]
    process = subprocess.Popen(arguments, stdout=subprocess.DEVNULL)
    try:
        await_port(port, process)
        yield Target("redis", [process.pid], [port])
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def cluster(coterie, directory, nodes, settings=()):
    up = [coterie, "local", "up", "--data", directory, "--nodes", str(nodes), "--base-port", "0", "--detach"]
    told = subprocess.run(up + ["--durability", "fsync", *settings], check=True, capture_output=True, text=True).stdout
    is_up = True

    def stop():
        nonlocal is_up
        if is_up:
            subprocess.run([coterie, "local", "down", "--data", directory], check=True, stdout=subprocess.DEVNULL)
        is_up = False

    try:
        # Redis' clients come 1000 ports below the peers.
        ports = [int(port) - 1_000 for port in re.findall(r"peer \S+:(\d+)", told)]
        pids = [int(open(f"{directory}/n{i + 1}/pid", encoding="utf-8").read().split()[0]) for i in range(nodes)]
        target = Target("coterie", pids, ports[:1], stop)
        target.all_ports = ports
        yield target
    finally:
        stop()


def launch_seconds(coterie, directory):
    """From the command to the last of five nodes that serves."""
    began = time.monotonic()
    with cluster(coterie, directory, nodes=5):
        return time.monotonic() - began


# Loads


def compare(targets, options):
    """Runs every load on every target in turn; one warming run each tells how many requests fill the time."""
    rates = {}
    for target in targets:
        for command, pipeline, _, _ in LOADS:
            count = 2 * KEYS if command == "SET" and pipeline > 1 else KEYS // 5
            rates[target.name, command, pipeline] = run_load(target, command, pipeline, count)["perSecond"]
    rounds = {key: [] for key in rates}
    for _ in range(options.rounds):
        for command, pipeline, _, _ in LOADS:
            for target in targets:
                key = (target.name, command, pipeline)
                rounds[key].append(run_load(target, command, pipeline, int(rates[key] * options.seconds)))
    redis = targets[0].name
    loads = []
    for command, pipeline, least, aim in LOADS:
        base = median(run["perSecond"] for run in rounds[redis, command, pipeline])
        for target in targets:
            runs = rounds[target.name, command, pipeline]
            rate = median(run["perSecond"] for run in runs)
            loads.append(
                {
                    "load": f"{command}, pipeline of {pipeline}",
                    "target": target.name,
                    "perSecond": round(rate),
                    "slowest": round(min(run["perSecond"] for run in runs)),
                    "fastest": round(max(run["perSecond"] for run in runs)),
                    "p99Milliseconds": median(run["p99"] for run in runs),
                    "processorMicroseconds": [
                        round(median(run["processor"][i] for run in runs), 1) for i in range(len(target.pids))
                    ],
                    "ratio": None if target.name == redis else round(rate / base, 3),
                    "least": least,
                    "aim": aim,
                }
            )
    return loads


def run_load(target, command, pipeline, count):
    """One run of redis-benchmark, or of one at each port with its share of the clients."""
    share = len(target.ports)
    before = [processor_seconds(pid) for pid in target.pids]
    began = time.monotonic()
    runs = [
        subprocess.Popen(
            ["redis-benchmark", "-p", str(port), "-t", command.lower(), "-P", str(pipeline), "--csv"]
            + ["-c", str(CLIENTS // share), "-n", str(count // share), "-d", str(VALUE_BYTES), "-r", str(KEYS)],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        for port in target.ports
    ]
    lines = [run.communicate()[0].strip().splitlines()[-1] for run in runs]
    seconds = time.monotonic() - began
    if any(run.returncode for run in runs) or not all(line.startswith(f'"{command}"') for line in lines):
        sys.exit(f"redis-benchmark failed on {target.name}: {lines}")
    used = [processor_seconds(pid) - was for pid, was in zip(target.pids, before)]
    return {
        "perSecond": count / seconds,
        "p99": max(float(line.split(",")[6].strip('"')) for line in lines),
        "processor": [1e6 * one / count for one in used],
    }


def native_client(options, directory):
    """The native protocol: the highest rate of a closed loop, then the latency of an open one at half of it."""
    measured = []
    for workload in ["put", "get"]:
        common = [options.coterie, "bench", "--data", directory, "--workload", workload, "--r", "2", "--w", "2"]
        common += ["--keys", str(KEYS), "--value-size", str(VALUE_BYTES), "--warmup", "1s", "--duration", "3s", "--json"]

        def run(*more):
            return json.loads(subprocess.run(common + list(more), check=True, capture_output=True).stdout)["total"]

        highest = run("--pipeline", "200")["perSecond"]
        half = run("--rate", str(int(highest / 2)))
        measured.append(
            {
                "load": workload,
                "perSecond": round(highest),
                "atHalf": {"p50Milliseconds": half["p50"] / 1_000, "p99Milliseconds": half["p99"] / 1_000},
            }
        )
    return measured


# What the system tells


def processor_seconds(pid):
    """Of all threads, in user and system mode: fields 14 and 15 of proc_pid_stat(5)."""
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def resident_bytes(pid):
    with open(f"/proc/{pid}/statm", encoding="utf-8") as file:
        return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def machine():
    with open("/proc/cpuinfo", encoding="utf-8") as file:
        model = re.search(r"model name\s*: (.*)", file.read())
    redis = subprocess.run(["redis-server", "--version"], check=True, capture_output=True, text=True).stdout
    return {
        "processor": model.group(1) if model else platform.machine(),
        "cores": os.cpu_count(),
        "system": platform.platform(),
        "redis": redis.split(" sha")[0].strip(),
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
    sys.exit("redis-server did not start")


# For people


def show(report):
    head = ["load", "target", "requests/s", "spread", "p99 ms", "CPU µs per request", "× Redis", "at least", "aim"]
    rows = []
    for load in report["loads"]:
        is_redis = load["ratio"] is None
        spread = (load["fastest"] - load["slowest"]) / load["perSecond"] / 2
        rows.append(
            [load["load"], load["target"], f"{load['perSecond']:,}", f"± {spread:.0%}", f"{load['p99Milliseconds']:.2f}"]
            + [" + ".join(f"{one:.1f}" for one in load["processorMicroseconds"])]
            + (["", "", ""] if is_redis else [f"{load['ratio']:.2f}", f"{load['least']}", f"{load['aim']}"])
        )
    widths = [max(len(row[i]) for row in [head] + rows) for i in range(len(head))]
    for row in [head] + rows:
        cells = [cell.ljust(width) if i < 2 else cell.rjust(width) for i, (cell, width) in enumerate(zip(row, widths))]
        print("  ".join(cells).rstrip())
    print()
    for run in report["nativeClient"]:
        half = run["atHalf"]
        print(
            f"native client, {run['load']}: {run['perSecond']:,} requests/s; "
            f"at half of it p50 {half['p50Milliseconds']:.2f} ms, p99 {half['p99Milliseconds']:.2f} ms"
        )
    print(f"a cluster of five serves after {report['launchOfFiveSeconds']['median']:.2f} s")
    print("resident: " + ", ".join(f"{name} {size / 1e6:.0f} MB" for name, size in report["residentBytes"].items()))


if __name__ == "__main__":
    main()
