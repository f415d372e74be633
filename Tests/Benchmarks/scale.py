#!/usr/bin/env python3
"""How a cluster's speed changes with replicas, values, clients, connections, workloads, nodes, event loops, hot keys, large collections, faults and the number of keys: `make bench PART=scale`.

Each curve is one table: the rate, its share of the curve's highest as a bar, latency, and the processor time that all nodes
together take for a request. The load comes from `coterie bench` on the same machine, so that rates are relative; where both
cores are busy the processor time tells what a request costs.
"""

import argparse
import contextlib
import json
import pathlib
import tempfile
from statistics import median

import large_collections
import leavings
import neighbours
from clusters import cluster, inflict, resident_bytes
from loads import CLIENTS, KEYS, LOADS, Bench, many_keys, redis_row, run_load
from memory_limit import memory_limit
from troubled_disk import KINDS, troubled_disks


def main():
    options = parse_options()
    curves = {}
    with tempfile.TemporaryDirectory() as scratch:
        with cluster(options.coterie, f"{scratch}/three", nodes=3) as three:
            bench = Bench(options, three)
            curves["replicas of each key"] = [
                bench.row(f"{what}, n={n}", what, "--type", f"lww_n{n}") for what in ("put", "get") for n in (1, 2, 3)
            ]
            curves["bytes of a value"] = [
                bench.row(f"{what} {name}", what, "--value-size", str(size), "--keys", str(keys))
                for what in ("put", "get")
                for name, size, keys in [
                    ("10 B", 10, 10_000), ("1 KiB", 1 << 10, 10_000), ("32 KiB", 32 << 10, 1_000), ("1 MiB", 1 << 20, 50),
                ]  # fmt: skip
            ]
            curves["requests under way"] = [
                bench.row(f"{what}, {pipeline:,}", what, "--connections", 1, "--pipeline", pipeline)
                for what in ("put", "get")
                for pipeline in (1, 10, 100, 1_000)
            ]
            curves["workloads of YCSB"] = [bench.row(f"ycsb-{letter}", f"ycsb-{letter}") for letter in "abcdf"]
            curves["how keys are drawn"] = [
                bench.row(f"{what}, {name}", what, *more)
                for what in ("put", "get")
                for name, more in [("uniform", []), ("zipfian 0.99", ["--distribution", "zipfian"]), ("one key", ["--keys", "1"])]
            ]
            curves["one counter"] = [redis_row(three, "INCR", 50_000, "INCR counter")]
            curves["entries of one collection"] = large_collections.by_size(three)
            curves["removals while an owner is away"] = large_collections.without_the_adder(options, three)
        with cluster(options.coterie, f"{scratch}/five", nodes=5) as five:
            curves["a large hash through each node"] = large_collections.by_node(five)
            curves["a large hash while a node is away"] = large_collections.without_each(options, five)
        curves["one node or link fails"] = faults(options, f"{scratch}/faults")
        curves["a node is cut off from the others"] = cut_off(options, f"{scratch}/cut")
        curves["the disk of the clients' node"] = disks(options, f"{scratch}/disks")
        curves["the most memory of a node"] = leavings.memory(options, f"{scratch}/memory")
        curves["keys that expire"] = leavings.expiry(options, f"{scratch}/expiry")
        curves["a GET beside long commands"] = neighbours.long_commands(options, f"{scratch}/neighbours")
        curves["connections to one node"] = connections(options, f"{scratch}/connections")
        curves["nodes"] = []
        for nodes in options.nodes:
            with cluster(options.coterie, f"{scratch}/{nodes}", nodes=nodes) as target:
                bench = Bench(options, target)
                curves["nodes"] += [bench.row(f"{what}, {nodes} nodes", what) for what in ("put", "get")]
        curves["event loops of each node"] = event_loops(options, f"{scratch}/loops")
        rows, memory = many_keys(options, f"{scratch}/keys")
        curves["keys"] = list(rows.values())
        if beyond := beyond_memory(options, f"{scratch}/beyond"):
            curves["records, in sizes of the memory"] = beyond
    report = {"curves": curves, "bytesPerMillionKeys": memory}
    with open(options.json, "w", encoding="utf-8") as file:
        json.dump(report, file, indent=2)
    for title, rows in curves.items():
        table(title, rows)
    print(f"a node's memory for a million keys of {options.keys:,}: {memory / 1e6:.0f} MB")
    print(f"\nall figures: {options.json}")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--coterie", default=".build/release/coterie", help="the binary")
    parser.add_argument("--seconds", type=float, default=2, help="how long each point is measured")
    parser.add_argument("--keys", type=int, default=1_000_000, help="how many keys are many")
    parser.add_argument("--rounds", type=int, default=3, help="how often few and many keys are measured in turn")
    parser.add_argument("--large-keys", type=int, default=400_000, help="how many keys of 4 KiB exceed the memory")
    parser.add_argument("--nodes", type=int, nargs="*", default=[3, 5, 7, 9], help="sizes of clusters")
    parser.add_argument("--json", default="scale-results.json", help="where all figures go")
    return parser.parse_args()


def connections(options, directory):
    """Each with one request under way. The doors share the files that a node may open, so the others are given few."""
    few = ["--http-max-connections", "100", "--riak-max-connections", "100"]
    with cluster(options.coterie, directory, 3, few) as target:
        bench = Bench(options, target, "redis")
        return [
            bench.row(f"{what}, {count:,}", what, "--node", "n1", "--connections", count, "--pipeline", 1)
            for what in ("put", "get")
            for count in (1, 10, 100, 1_000, 10_000)
        ]


def faults(options, directory):
    """Reads at one node from the moment of a fault, then writes. What fails is warned of. The time of n2 is left out."""
    rows = []
    for nodes in (3, 5):
        for name, fault in [("no fault", ""), ("n2 killed", "kill n2"), ("n2 hangs", "pause n2"), ("link cut", "fault cut n1 n2")]:
            with cluster(options.coterie, f"{directory}{len(rows)}", nodes, ["--allow-faults"]) as target:
                del target.pids[1]
                bench = Bench(options, target, "redis")
                load = ["--node", "n1", "--connections", CLIENTS, "--pipeline", 16, "--warmup", "0s"]
                bench.run("get", *load, "--duration", "100ms")
                if fault:
                    inflict(options, target, fault)
                rows += [bench.row(f"{what}, {nodes} nodes, {name}", what, *load, "--no-preload", "") for what in ("get", "put")]
    return rows


def cut_off(options, directory):
    """The native client, which still reaches it. Its first three seconds do not count."""
    with cluster(options.coterie, directory, 3, ["--allow-faults"]) as target:
        bench = Bench(options, target)
        load = ["--timeout", "1s", "--warmup", "3s", "--no-preload", ""]
        before = bench.row("put, before", "put", *load)
        inflict(options, target, "fault partition n1,n3 n2")
        return [before, bench.row("put, n2 is cut off", "put", *load)]


def disks(options, directory):
    """Writes at n1 while its fsyncs are in trouble; and its memory after ten more seconds of larger ones."""
    rows = []
    with troubled_disks() as (environment, trouble):
        for kind in ("well", *KINDS):
            with cluster(options.coterie, f"{directory}-{kind}", 3, environment=environment) as target, trouble(target.pids[0], kind):
                bench = Bench(options, target, "redis")
                load = ["--node", "n1", "--connections", CLIENTS, "--pipeline", 1, "--keys", 10_000, "--no-preload", ""]
                row = bench.row(f"put, {kind}", "put", *load)
                bench.run("put", *load, "--value-size", 32 << 10, "--duration", "10s")
                row["name"] += f"; then {resident_bytes(target.pids[0]) / 1e6:,.0f} MB"
                rows.append(row)
    return rows


def event_loops(options, directory):
    """SET and GET on clusters with 1, 2 and 4 event loops in each node, in turn; medians of five rounds."""
    with contextlib.ExitStack() as stack:
        targets = {
            loops: stack.enter_context(cluster(options.coterie, f"{directory}{loops}", 3, ["--event-loops", str(loops)])).through_one()
            for loops in (1, 2, 4)
        }
        for target in targets.values():
            run_load(target, "SET", 16, 2 * KEYS)
        rows = []
        for command, pipeline in LOADS:
            count = int(options.seconds * run_load(targets[1], command, pipeline, KEYS // 5)["perSecond"])
            rounds = [{loops: loop_load(one, command, pipeline, count) for loops, one in targets.items()} for _ in range(5)]
            for loops in targets:
                figures = {name: median(one[loops][name] for one in rounds) for name in rounds[0][loops]}
                rows.append({"name": f"{command}, pipeline of {pipeline}, {loops}"} | figures)
        return rows


def loop_load(target, command, pipeline, count):
    """One load, with what the busiest thread takes: no number of cores makes a node faster than that allows."""
    before = thread_nanoseconds(target.pids[0])
    run = run_load(target, command, pipeline, count)
    busiest = max(ran - before.get(thread, 0) for thread, ran in thread_nanoseconds(target.pids[0]).items())
    return {
        "perSecond": round(run["perSecond"]),
        "p99Milliseconds": run["p99"],
        "processorMicroseconds": round(sum(run["processor"]), 1),
        "busiestThreadMicroseconds": round(busiest / 1_000 / count, 1),
    }


def thread_nanoseconds(pid):
    """How long each thread of a process has run: the first field of its schedstat."""
    return {task.name: int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()}


def beyond_memory(options, directory):
    """The same load while less and less of the records fits the memory of the nodes; nothing where it cannot be limited."""
    keys, size = options.large_keys, 4 << 10
    with memory_limit() as limit:
        if limit is None:
            print("records beyond the memory are left out: control groups for memory cannot be made here (as root they can)")
            return []
        rows = []
        with contextlib.ExitStack() as stack:
            with limit.inside():
                target = stack.enter_context(cluster(options.coterie, directory, nodes=3))
            bench = Bench(options, target)
            more = ["--keys", str(keys), "--value-size", str(size)]
            bench.run("get", *more)
            for share in (0.5, 2, 4, 8):
                limit.set(int(3 * keys * size / share))
                rows += [bench.row(f"{what}, {share:g} ×", what, *more, "--no-preload", "", "--blind", "") for what in ("get", "put")]
        return sorted(rows, key=lambda row: row["name"].split(",")[0])


def table(title, rows):
    highest = max(row["perSecond"] for row in rows)
    width = max(len(title), *(len(row["name"]) for row in rows))
    by_thread = "busiestThreadMicroseconds" in rows[0]
    print(f"{title:<{width}}  {'requests/s':>10}  {'':20}  {'p99 ms':>7}  CPU µs, all nodes" + by_thread * "  busiest thread")
    for row in rows:
        bar = "█" * max(1, round(20 * row["perSecond"] / highest))
        print(
            f"{row['name']:<{width}}  {row['perSecond']:>10,}  {bar:<20}  {row['p99Milliseconds']:>7.2f}"
            f"  {row['processorMicroseconds']:>17,.1f}" + (f"  {row['busiestThreadMicroseconds']:>14.1f}" if by_thread else "")
        )
    print()


if __name__ == "__main__":
    main()
