"""Requests about a collection that has many entries. A curve of `make bench PART=scale`, and by itself:

    large_collections.py COTERIE SIZE...
"""

import itertools
import random
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from clusters import Target, cluster, inflict, pid_of
from loads import Meter, fill, fill_hash, redis_row
from riak_types import INCREMENT, adding, assigning, counting, request, riak_door

OF_A_FIELD = ("HSET hash __rand_int__ w", "HGET hash __rand_int__")


def by_size(target, sizes=(100, 1_000, 10_000)):
    return [row for size in sizes for row in of_redis(target, size) + of_riak(target, size)] + [of_a_counter(target)] + of_counters(target)


def by_node(target, size=10_000, count=3_000):
    """One hash through each node in turn. Of five, two are no owners of it."""
    fill_hash(target, "hash", size)
    return [
        redis_row(Target(target.name, target.pids, [port]), f"{words.split()[0]} at n{number}", count, f"-r {size} {words}")
        for words in (*OF_A_FIELD, "HLEN hash")
        for number, port in enumerate(target.ports, 1)
    ]


def without_each(options, target, size=10_000, count=3_000):
    """The same hash through n1, while each of the others is away in turn. For an owner a fallback stands in."""
    rows = []
    for name in (f"n{number}" for number in range(2, len(target.ports) + 1)):
        inflict(options, target, f"kill {name}")
        others = [pid_of(target.directory, f"n{n}") for n in range(1, len(target.ports) + 1) if f"n{n}" != name]
        rows += [
            redis_row(Target(target.name, others, target.ports), f"{words.split()[0]} without {name}", count, f"-r {size} {words}")
            for words in OF_A_FIELD
        ]
        inflict(options, target, f"start {name}")
    return rows


def without_the_adder(options, target, size=10_000, count=1_000):
    """Scores were added to through n1, which is killed. Removals through n2 then leave notes that only n1 could discharge.

    The notes of the last row are for n2, and need not wait.
    """
    for at_once in (1, 10):
        redis_row(target, "", 2 * size, f"-P 16 -r {size} ZINCRBY by{at_once} 1 __rand_int__")
    inflict(options, target, "kill n1")
    others = Target(target.name, target.pids[1:], target.ports[1:])
    return [
        redis_row(others, f"{command}, removed by {at_once}", times, f"-r {size} {command} by{at_once}{words.replace('#', '__rand_int__')}")
        for at_once in (1, 10)
        for command, times, words in (("ZREM", size // at_once, " #" * at_once), ("ZSCORE", count, " #"), ("ZINCRBY", count, " 1 #"))
    ] + [beside_writers(others, "SET number 0", "INCR beside SET", size, "INCR number")]


def of_redis(target, size, count=1_000):
    fill_hash(target, f"hash{size}", size)
    fill(target, "ZADD", f"scores{size}", size, lambda name: [str(int(name) * 7_919 % size), name])
    fill(target, "PFADD", f"sketch{size}", size, lambda name: [name])
    fill(target, "SADD", f"set{size}", size, lambda name: [name])
    fill(target, "SADD", "ten", 10, lambda name: [name])

    def row(words, count=count, note=""):
        name = f"{words.split()[0]}{note}, {size:,}"
        return redis_row(target, name, count, f"-r {size} {words.replace('{}', str(size)).replace('#', '__rand_int__')}")

    best = "ZREVRANGE scores{} 0 9"
    return (
        [row(words) for words in ("HSET hash{} # w", "HGET hash{} #", "HLEN hash{}", "ZRANK scores{} #", best, "PFADD sketch{} #")]
        + [row(words, count // 4) for words in ("HGETALL hash{}", "SMEMBERS set{}", "SINTER set{} set{}")]
        + [row("ZINCRBY scores{} 1.5 #", max(count, size)), row(best, note=" of sums")]
        + [row("HSET hash{}" + " # w" * 100, count // 4, " of 100"), row("PFCOUNT" + " sketch{}" * 7, note=" of 7")]
        + [row("SINTER set{} ten", note=" with ten"), row(f"ZRANGE scores{size} {size // 2} {size // 2 + 9}", note=" in the middle")]
        + [beside_writers(target, f"-r {size} ZINCRBY scores{size} 1 __rand_int__", f"a leaderboard, {size:,}", count, best.format(size))]
    )


def beside_writers(target, writes, name, count, words):
    """Twenty clients, while as many write through another owner. The processor time is that of both."""
    writing = f"redis-benchmark -p {target.ports[1]} -c 20 -l {writes}"
    with subprocess.Popen(writing.split(), stdout=subprocess.DEVNULL) as writers:
        try:
            row = redis_row(target, name, count, f"-c 20 {words}")
            if writers.poll() is not None:
                raise RuntimeError(f"{name}: the writers have given up")
            return row
        finally:
            writers.kill()


def of_riak(target, size, count=200):
    """A map of registers, and a set; one request at a time."""
    key = f"of{size}"
    with riak_door(target) as ask:

        def row(name, requests):
            meter = Meter(target)
            return meter.row(f"{name}, {size:,}", count, list(map(ask, requests)))

        for first in range(0, size, 100):
            names = [f"entry {number}" for number in range(first, first + 100)]
            ask(request("maps", key, assigning(names)), request("sets", key, adding(names)))
        return [
            row("a map's field", [request("maps", key, assigning([f"entry {number % size}"])) for number in range(count)]),
            row("a whole map", [request("maps", key)] * count),
            row("a whole set", [request("sets", key)] * count),
        ]


def of_a_counter(target, seconds=8, clients=50):
    """A counter is a collection of the additions of its last seconds: it takes a few until as many are folded as come."""
    addition = request("counters", "counter", INCREMENT)

    def client(end):
        with riak_door(target) as ask:
            times = []
            while time.monotonic() < end:
                times.append(ask(addition))
            return times

    meter = Meter(target)
    with ThreadPoolExecutor(clients) as pool:
        times = sum(pool.map(client, [time.monotonic() + seconds] * clients), [])
    return meter.row("one counter", len(times), times)


def of_counters(target):
    def cart(key, items):
        return [request("maps", key, counting([f"entry {number}"])) for number in range(items)]

    def counters(count):
        return [request("counters", f"{number} of {count}", INCREMENT) for number in range(count)]

    return [
        aged(target, "a map of 2,000 counters", cart("counters", 2_000), pipeline=10),
        aged(target, "100 counters", counters(100)),
        aged(target, "5,000 counters", counters(5_000)),
        aged(target, "2,000 carts of five", [each for number in range(2_000) for each in cart(f"cart {number}", 5)]),
    ]


def aged(target, name, additions, pipeline=200, seconds=20, pipelines=200):
    """Measured after they have gone on for so long that as many are folded as come."""
    additions = itertools.cycle(random.sample(additions, len(additions)))
    with riak_door(target) as ask:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            ask(*itertools.islice(additions, pipeline))
        meter = Meter(target)
        return meter.row(name, pipelines * pipeline, [ask(*itertools.islice(additions, pipeline)) for _ in range(pipelines)])


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    options, sizes = SimpleNamespace(coterie=sys.argv[1]), list(map(int, sys.argv[2:]))
    with tempfile.TemporaryDirectory() as scratch:
        with cluster(sys.argv[1], f"{scratch}/three", 3) as three:
            rows = by_size(three, sizes)
        # By itself: a node that is killed leaves no counts for `make dist`.
        with cluster(sys.argv[1], f"{scratch}/removals", 3) as three:
            rows += without_the_adder(options, three, max(sizes))
        with cluster(sys.argv[1], f"{scratch}/five", 5) as five:
            rows += by_node(five, max(sizes)) + without_each(options, five, max(sizes))
    for each in rows:
        print(f"{each['name']:<28}{each['perSecond']:>8,}/s{each['processorMicroseconds']:>10,.0f} µs")
