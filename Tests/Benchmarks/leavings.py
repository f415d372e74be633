"""What requests leave behind when they are answered: in a node's memory, and keys that expire. Two curves of `make bench PART=scale`."""

import json
import shutil
import socket
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from clusters import cluster, inflict, peak_resident_bytes
from loads import Meter, fill_hash, redis_row

LARGE = "v" * 100_000


def memory(options, directory):
    """Each load on a cluster of its own, with the most memory that any node has had."""

    def plain(target):
        return redis_row(target, "SET of 100 KB", 10_000, f"-r 10000000 SET __rand_int__ {LARGE}")

    def expiring(target):
        return redis_row(target, "the same with EX", 10_000, f"-r 10000000 SET __rand_int__ {LARGE} EX 3600")

    def beside(target):
        with ThreadPoolExecutor() as pool:
            others = pool.submit(redis_row, target, "", 5_000, f"-c 1 -r 100 SET __rand_int__ {LARGE}")
            row = redis_row(target, "HSET of new fields beside such SET", 5_000, "-c 1 -r 10000000 HSET hash __rand_int__ w")
            others.result()
        return row

    def silent(target):
        redis_row(target, "", 200, f"-r 20 SET __rand_int__ {LARGE}")
        inflict(options, target, "pause n2")
        return redis_row(target, "GET of 100 KB while n2 hangs", 60_000, "-r 20 GET __rand_int__")

    def forwarded(target):
        for number in range(10):
            fill_hash(target, f"{number:012}", 2_000)
        return redis_row(target, "HSET among 2,000 fields, 5 nodes", 50_000, "-r 10 HSET __rand_int__ field w")

    rows = []
    for load, nodes in (plain, 3), (expiring, 3), (beside, 3), (silent, 3), (forwarded, 5):
        with cluster(options.coterie, directory, nodes) as target:
            row = load(target)
            row["name"] += f": {max(map(peak_resident_bytes, target.pids)) / 1e6:,.0f} MB"
            rows.append(row)
        shutil.rmtree(directory)
    return rows


def expiry(options, directory):
    """Keys that live for a second, and how many of them n1 stores, as values or as markers."""
    rows = []
    for load in at_once, all_the_time, rate_limiter:
        with cluster(options.coterie, directory, 3) as target:
            rows.append(load(target))
        shutil.rmtree(directory)
    return rows


def at_once(target, count=200_000, seconds=120):
    row = redis_row(target, f"{count:,} × SET EX 1", count, "-P 16 -r 2000000000 SET __rand_int__ v EX 1")
    began = time.monotonic()
    while (left := stored_keys(target)) and time.monotonic() < began + seconds:
        time.sleep(1)
    row["name"] += f": {left:,} left after {time.monotonic() - began:.0f} s"
    return row


def rate_limiter(target):
    """Most of these keys are ended by another owner than the one that has added, and leave a note."""
    return all_the_time(target, "INCR and EXPIRE", b"INCR #\r\nEXPIRE # 1\r\n", b":1\r\n", rate=2_000)


def all_the_time(target, name="SET EX", commands=b"SET # v EX 1\r\n", answer=b"+OK\r\n", rate=5_000, seconds=120):
    """In pipelines of fifty keys; a latency is that of one of them, from when it was due."""
    count, stored, waits = rate * seconds, [], []
    meter = Meter(target)
    with socket.create_connection(("127.0.0.1", target.ports[0])) as client, client.makefile("rb") as answers:
        for first in range(0, count, 50):
            due = meter.began + first / rate
            time.sleep(max(0, due - time.monotonic()))
            client.sendall(b"".join(commands.replace(b"#", b"%d" % number) for number in range(first, first + 50)))
            if (heard := {answers.readline() for _ in range(50 * commands.count(b"\n"))}) != {answer}:
                raise SystemExit(f"{name} was answered {heard}")
            waits.append(1_000 * (time.monotonic() - due))
            if (first + 50) % (count // 3) == 0:
                stored.append(f"{stored_keys(target):,}")
    return meter.row(f"{name} all the time, each {seconds // 3} s: {' → '.join(stored)}", count, waits)


def stored_keys(target):
    # HTTP is 2000 ports above Redis' clients.
    with urllib.request.urlopen(f"http://127.0.0.1:{target.ports[0] + 2_000}/stats") as answer:
        return json.load(answer)["coterie"]["status"]["storage"]["keys"]
