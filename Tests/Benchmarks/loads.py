"""Two load generators, `redis-benchmark` and `coterie bench`, and measurements of `make bench PART=scale`."""

import json
import subprocess
import sys
import time

from clusters import ONE_NODE, cluster, processor_seconds, resident_bytes

KEYS = 100_000
VALUE_BYTES = 100
CLIENTS = 50
# Command and pipeline.
LOADS = [("SET", 1), ("GET", 1), ("SET", 16), ("GET", 16)]


def run_load(target, command, pipeline, count):
    """One run of redis-benchmark, or of one at each port with its share of the clients. `command`: one of its tests."""
    share = len(target.ports)
    words, keys = ["-t", command.lower()], KEYS
    before = [processor_seconds(pid) for pid in target.pids]
    began = time.monotonic()
    runs = [
        subprocess.Popen(
            ["redis-benchmark", "-p", str(port), "-P", str(pipeline), "--csv"]
            + ["-c", str((CLIENTS + place) // share), "-n", str(count // share), "-d", str(VALUE_BYTES), "-r", str(keys), *words],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        for place, port in enumerate(target.ports)
    ]
    lines = [run.communicate()[0].strip().splitlines()[-1] for run in runs]
    seconds = time.monotonic() - began
    if any(run.returncode for run in runs) or not all(line.startswith(f'"{command.split()[0]}') for line in lines):
        sys.exit(f"redis-benchmark failed on {target.name}: {lines}")
    used = [processor_seconds(pid) - was for pid, was in zip(target.pids, before)]
    return {
        "perSecond": count / seconds,
        "p99": max(float(line.split(",")[6].strip('"')) for line in lines),
        "processor": [1e6 * one / count for one in used],
    }


class Meter:
    """Time, and processor time of the nodes, from now on."""

    def __init__(self, target):
        self.target = target
        self.before, self.began = sum(map(processor_seconds, target.pids)), time.monotonic()

    def row(self, name, count, milliseconds):
        """Of so many requests, which have had these latencies."""
        return {
            "name": name,
            "perSecond": round(count / (time.monotonic() - self.began)),
            "p99Milliseconds": sorted(milliseconds)[len(milliseconds) * 99 // 100],
            "processorMicroseconds": round(1e6 * (sum(map(processor_seconds, self.target.pids)) - self.before) / count, 1),
        }


def redis_row(target, name, count, words):
    """Fifty clients, unless the words begin with other flags, that give one command."""
    meter = Meter(target)
    command = ["redis-benchmark", "-p", str(target.ports[0]), "-n", str(count), "--csv", *words.split()]
    line = subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip().splitlines()[-1]
    return meter.row(name, count, [float(line.split(",")[6].strip('"'))])


def fill(target, command, key, size, entry):
    """With entries that are named as `redis-benchmark` draws them."""
    words = [word for number in range(size) for word in entry(f"{number:012}")]
    subprocess.run(["redis-cli", "-e", "-p", str(target.ports[0]), command, key, *words], check=True, stdout=subprocess.DEVNULL)


def fill_hash(target, key, size):
    fill(target, "HSET", key, size, lambda name: [name, "v"])


class Bench:
    """`coterie bench` on one target. Flags come in pairs; one that has no value is followed by an empty one."""

    def __init__(self, options, target, door="native"):
        self.options, self.target, self.door = options, target, door

    def command(self, workload, *more):
        flags = {"--door": self.door, "--keys": "10000", "--warmup": "500ms"}
        flags["--duration"] = f"{round(1_000 * self.options.seconds)}ms"
        flags["--pids"] = ",".join(map(str, self.target.pids))
        flags |= {"--data": self.target.directory} if self.target.directory else {"--node": f"127.0.0.1:{self.target.ports[0]}"}
        flags |= {"--node": "n1"} if self.target.name == ONE_NODE else {}
        flags |= {} if self.door == "redis" else {"--type": "lww"}
        flags |= dict(zip(more[::2], more[1::2]))
        words = [str(word) for flag in flags.items() for word in flag if word]
        return [self.options.coterie, "bench", "--workload", workload, "--json"] + words

    def run(self, workload, *more):
        """What `run_load` tells, and the client's own processor time. Requests that fail are not counted, and warned of."""
        ran = subprocess.run(self.command(workload, *more), capture_output=True, text=True)
        if ran.returncode != 0:
            sys.exit(f"{' '.join(ran.args)}\nended with {ran.returncode}: {ran.stderr or ran.stdout}")
        report = json.loads(ran.stdout)
        for error in report["errors"]:
            print(f"\n{error['count']:,} × {error['code']} ({error['example']}) of {' '.join(ran.args[1:])}", file=sys.stderr)
        *nodes, client = [one["microsecondsPerOperation"] for one in report["processors"]]
        total = report["total"]
        return {"perSecond": total["perSecond"], "p99": total["p99"] / 1_000, "processor": nodes, "client": client}

    def row(self, name, workload, *more):
        run = self.run(workload, *more)
        return {
            "name": name,
            "perSecond": round(run["perSecond"]),
            "p99Milliseconds": run["p99"],
            "processorMicroseconds": round(sum(run["processor"]), 1),
        }


def median_row(rows):
    """That of the median round, with the rates of all."""
    return sorted(rows, key=lambda one: one["perSecond"])[len(rows) // 2] | {"rounds": [one["perSecond"] for one in rows]}


def many_keys(options, directory):
    """The same load on two clusters in turn: rows by workload and number of keys; and bytes of memory for a million.

    The system may have dropped much of the large log from its memory while it was written. So reads are measured at once too.
    """
    with cluster(options.coterie, f"{directory}-few", nodes=3) as small, cluster(options.coterie, directory, nodes=3) as large:
        sizes = [(Bench(options, small), KEYS), (Bench(options, large), options.keys)]

        def row(size, what, *more):
            # Blind: the load is to remember nothing of each key. Gets write all of them first.
            return size[0].row(f"{what}, {size[1]:,}", what, "--keys", size[1], "--blind", "", *more)

        def in_turn(what):
            rounds = [[row(size, what, "--no-preload", "") for size in sizes] for _ in range(options.rounds)]
            return {(what, keys): median_row(rows) for (_, keys), rows in zip(sizes, zip(*rounds))}

        row(sizes[0], "get")
        before = max(map(resident_bytes, small.pids))
        cold = row(sizes[1], "get")
        cold["name"] += ", at once"
        row(sizes[1], "get", "--no-preload", "", "--duration", "15s")
        rows = {("get at once", options.keys): cold} | in_turn("get") | in_turn("put")
        # Memory for what was under way is given back after a while.
        time.sleep(10)
        grown = max(map(resident_bytes, large.pids)) - before
        return rows, grown / (options.keys - KEYS) * 1e6
