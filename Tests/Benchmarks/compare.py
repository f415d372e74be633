#!/usr/bin/env python3
"""A cluster of three beside a plain redis-server, and all that is asked of its speed: `make bench`.

Every load runs for all targets in turn, several times; what is told are medians, the spread between the slowest and the fastest
round, and the processor time that an operation takes in each process. Two targets are compared round by round. Nothing but
Python's standard library is needed.
"""

import argparse
import contextlib
import json
import subprocess
import sys
import tempfile
import time
from functools import partial
from statistics import median

from clusters import ONE_NODE, beside_host, cluster, door_name, machine, redis_server, resident_bytes
from loads import CLIENTS, KEYS, LOADS, ORDERED, Bench, many_keys, run_load
from marks import marks, ratios, show
from takeover import FAULTS, takeover_seconds

WORKLOADS = {"SET": "put", "GET": "get"}
# Nearly four checkpoints of each node's log.
WRITES_UNTIL_STEADY = 5_000_000


def main():
    options = parse_options()
    with tempfile.TemporaryDirectory() as scratch:
        report = {"machine": machine()}
        if not options.ordered:
            report |= beside_redis(options, scratch)
        if not options.quick:
            report |= ordered_commands(options, f"{scratch}/ordered")
        if not options.quick and not options.ordered:
            report |= by_itself(options, scratch)
    tell("")
    report["marks"] = marks(report)
    with open(options.json, "w", encoding="utf-8") as file:
        json.dump(report, file, indent=2)
    show(report)
    print(f"all figures: {options.json}")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--coterie", default=".build/release/coterie", help="the binary")
    parser.add_argument("--rounds", type=int, help="how often each load runs (3, or 5 with --ordered)")
    parser.add_argument("--seconds", type=float, default=1.5, help="about how long each time")
    parser.add_argument("--keys", type=int, default=10_000_000, help="how many keys are many; 0: that is left out")
    only = parser.add_mutually_exclusive_group()
    only.add_argument("--quick", action="store_true", help="the four loads through one node, nothing else")
    only.add_argument("--ordered", action="store_true", help="ordered commands beside SET, nothing else")
    parser.add_argument("--json", default="bench-results.json", help="where all figures go")
    options = parser.parse_args()
    options.rounds = options.rounds or (5 if options.ordered else 3)
    if options.keys and options.keys <= KEYS:
        parser.error(f"--keys {options.keys}: more than {KEYS}, or 0")
    return options


def tell(step):
    """What is being measured, on a line that is written over."""
    if sys.stderr.isatty():
        print(f"\r\033[K{step}", end="", file=sys.stderr, flush=True)


# Beside Redis


def beside_redis(options, scratch):
    with redis_server() as redis:
        report = closed_loops(redis, options, scratch)
        if options.quick:
            return report
        # Those clusters are gone: half a minute after their last write they would compact their logs, beside the open loops.
        with cluster(options.coterie, f"{scratch}/open", nodes=3) as nodes, redis_server(log_in=scratch) as fsyncing:
            benches = (Bench(options, one, "redis") for one in (nodes.through_one(), redis, fsyncing))
            return report | {"atHalf": at_half(report["loads"], *benches, options)}


def closed_loops(redis, options, scratch):
    """Targets that are compared have clusters of their own: a key that was written through several nodes is dearer for ever."""
    with contextlib.ExitStack() as stack:

        def three(name):
            return stack.enter_context(cluster(options.coterie, f"{scratch}/{name}", nodes=3))

        one = three("one").through_one()
        report = {"idleBytes": median(map(resident_bytes, one.pids))}
        runs = under_redis_benchmark([redis, one] + ([] if options.quick else [three("all")]), options)
        if not options.quick:
            values = three("values")
            doors = [(three("native-one").through_one(), "native"), (three("native"), "native"), (three("strings"), "redis")]
            doors += [(values, "riak"), (values, "http")]
            runs += through_doors([Bench(options, *door) for door in doors])
        return report | {"loads": in_turn(runs, options)}


def under_redis_benchmark(targets, options):
    """What is to be run: command, pipeline, target's name, how. One warming run each tells how many requests fill the time."""
    runs = []
    for target in targets:
        tell(f"warming up: {target.name}")
        for command, pipeline, _, _ in LOADS:
            count = 2 * KEYS if command == "SET" and pipeline > 1 else KEYS // 5
            count = int(options.seconds * run_load(target, command, pipeline, count)["perSecond"])
            runs.append((command, pipeline, target.name, partial(run_load, target, command, pipeline, count)))
    return runs


def through_doors(benches):
    """The pipelined loads from `coterie bench`. The native client has as many requests under way on one connection to each node that it asks."""
    runs = []
    for bench in benches:
        tell(f"warming up: door {bench.door}")
        bench.run("get", "--keys", KEYS, "--blind", "")
        connections = 1 if bench.door == "native" else CLIENTS
        for command, pipeline, _, _ in LOADS:
            if pipeline > 1:
                flags = loaded("--connections", connections, "--pipeline", CLIENTS * pipeline // connections)
                runs.append((command, pipeline, door_name(bench.door, bench.target.name), partial(bench.run, WORKLOADS[command], *flags)))
    return runs


def loaded(*more):
    return ["--keys", KEYS, "--blind", "", "--no-preload", "", *more]


def in_turn(runs, options):
    """Runs of one load follow each other, so that a slow minute of the machine is slow for all targets."""
    order = [load[:2] for load in LOADS] + [(command, 1) for command in ORDERED]
    runs = sorted(runs, key=lambda run: order.index(run[:2]))
    rounds = [[] for _ in runs]
    for number in range(options.rounds):
        for (command, pipeline, target, run), results in zip(runs, rounds):
            tell(f"round {number + 1} of {options.rounds}: {command}, pipeline of {pipeline}: {target}")
            results.append(beside_host(run))
    return [{"command": run[0], "pipeline": run[1], "target": run[2]} | summary(results) for run, results in zip(runs, rounds)]


def summary(results):
    rates = [result["perSecond"] for result in results]
    return {
        "perSecond": round(median(rates)),
        "rounds": list(map(round, rates)),
        "p99Milliseconds": median(result["p99"] for result in results),
        "processorMicroseconds": [round(median(one), 1) for one in zip(*(result["processor"] for result in results))],
        "clientMicroseconds": round(median(result["client"] for result in results), 1) if "client" in results[0] else None,
        "stolenPercent": round(median(result["stolenPercent"] for result in results), 1),
    }


def at_half(loads, nodes, redis, fsyncing, options):
    """An open loop at half of what one node has answered of each load.

    Redis at the same rate shows what the machine adds, and one that fsyncs its only copy what the disk adds.
    Writes meet a log in its steady state, as after hours of them: it is compacted and checkpointed meanwhile, and its files are used again.
    """
    redis.run("get", "--keys", KEYS)
    rows = []
    for load in loads:
        if load["target"] != ONE_NODE:
            continue
        if load["command"] == "SET":
            tell("the log is brought to its steady state")
            nodes.run("put", *loaded("--connections", CLIENTS, "--pipeline", 16, "--count", WRITES_UNTIL_STEADY))
        rate = load["perSecond"] // 2
        tell(f"open loop: {load['command']}, {rate:,} requests/s")
        # As many arrive together as did at the highest rate: one by one they would be another load, and cost several times as much.
        shape = ["--connections", CLIENTS, "--pipeline", load["pipeline"], "--burst", load["pipeline"]]
        flags = [WORKLOADS[load["command"]], *loaded(*shape, "--rate", rate)]
        peers = {"ofRedis": redis} | ({"ofRedisThatFsyncs": fsyncing} if load["command"] == "SET" else {})
        runs = [partial(bench.run, *flags) for bench in (nodes, *peers.values())]
        ours, *theirs = zip(*([beside_host(run) for run in runs] for _ in range(options.rounds)))
        rounds = [result["p99"] for result in ours]
        row = {"command": load["command"], "pipeline": load["pipeline"], "perSecond": rate, "p99Milliseconds": median(rounds), "rounds": rounds}
        row["stolenPercent"] = round(median(result["stolenPercent"] for result in ours), 1)
        rows.append(row | {peer: median(result["p99"] for result in results) for peer, results in zip(peers, theirs)})
    return rows


# Ordered commands


def ordered_commands(options: argparse.Namespace, directory: str) -> dict[str, object]:
    """Their rates beside that of SET on the same cluster, with clients at all nodes; and their pause when a holder fails."""
    with cluster(options.coterie, directory, nodes=3) as target:
        runs = []
        for command in ("SET", *ORDERED):
            tell(f"warming up: {command}")
            count = int(options.seconds * run_load(target, command, 1, KEYS // 5)["perSecond"])
            runs.append((command, 1, target.name, partial(run_load, target, command, 1, count)))
        loads = in_turn(runs, options)
        tell("the holder fails")
        pauses = {fault: [takeover_seconds(options, target, fault) for _ in range(options.rounds)] for fault in FAULTS}
        return {"orderedLoads": loads, "takeoverSeconds": pauses}


# By itself


def by_itself(options, scratch):
    tell("five nodes start")
    report = {"launchSeconds": [launch_seconds(options, f"{scratch}/five-{i}") for i in range(options.rounds)]}
    tell("a fourth node joins")
    report["joinSeconds"] = join_seconds(options, f"{scratch}/join")
    tell("one replica and three")
    report["costOfThreeReplicas"] = cost_of_three_replicas(options, f"{scratch}/replicas")
    if options.keys:
        tell(f"{options.keys:,} keys")
        rows, memory = many_keys(options, f"{scratch}/keys")

        report["manyKeys"] = {"keys": options.keys, "bytesPerMillion": memory, "rows": list(rows.values())}
        report["manyKeys"] |= {what: ratios(rows[what, options.keys]["rounds"], rows[what, KEYS]["rounds"]) for what in ("put", "get")}
        report["manyKeys"]["getAtOnce"] = rows["get at once", options.keys]["perSecond"] / rows["get", KEYS]["perSecond"]
    return report


def launch_seconds(options, directory):
    """From the command to the last of five nodes that serves."""
    began = time.monotonic()
    with cluster(options.coterie, directory, nodes=5):
        return time.monotonic() - began


def join_seconds(options, directory):
    """From the command to the last slot that the fourth node has taken over, while requests go on."""
    with cluster(options.coterie, directory, nodes=3) as target:
        bench = Bench(options, target)
        bench.run("get", "--keys", KEYS)
        command = bench.command("mixed", "--keys", KEYS, "--duration", "60s", "--rate", 3_000, "--no-preload", "", "--blind", "")
        load = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            time.sleep(1)
            began = time.monotonic()
            subprocess.run([options.coterie, "local", "add-node", "--data", directory], check=True, stdout=subprocess.DEVNULL)
            return time.monotonic() - began
        finally:
            load.kill()
            load.wait()


def cost_of_three_replicas(options, directory):
    """Processor time of all nodes for a write with n=3, by that with n=1: of each round."""
    with cluster(options.coterie, directory, nodes=3) as target:
        bench = Bench(options, target)

        def cost(n):
            return sum(bench.run("put", "--type", f"lww_n{n}")["processor"])

        return [cost(3) / cost(1) for _ in range(options.rounds)]


if __name__ == "__main__":
    main()
