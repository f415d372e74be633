#!/usr/bin/env python3
"""Races of ordered commands between two nodes, and order numbers under faults: `make bench PART=one-winner`.

Exits with 1 if an answer is wrong, or if a command fails although all nodes run.
"""

import argparse
import http.client
import itertools
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from clusters import Target, cluster, inflict
from resp import Client
from takeover import FAULTS, holder_of, http_port, takeover_seconds

WORKERS = 6


class Pair:
    """Connections to two nodes. A race sends both requests before it reads an answer."""

    def __init__(self, ports: tuple[int, int]) -> None:
        self.ports = ports
        self.redis = [Client(port) for port in ports]
        self.http = [http.client.HTTPConnection("127.0.0.1", http_port(port), timeout=30) for port in ports]

    def race(self, *commands: tuple[str, ...]) -> list[Any]:
        for client, command in zip(self.redis, commands, strict=True):
            client.send(*command)
        return [client.read() for client in self.redis]

    def race_puts(self, key: str, headers: dict[str, str]) -> str | None:
        """Returns what is wrong, unless one put wins and the key then holds only its value."""
        for connection, value in zip(self.http, "ab", strict=True):
            connection.request("PUT", f"/buckets/races/keys/{key}", value, {"Content-Type": "text/plain"} | headers)
        statuses = [read(connection)[0] for connection in self.http]
        if any(status >= 500 for status in statuses):
            raise OSError(f"HTTP {statuses}")
        status, value, _ = self.request("GET", key)
        is_right = sorted(statuses) == [204, 412] and (status, value) == (200, "ab"[statuses.index(204)])
        return None if is_right else f"answers {statuses}, then GET {status}"

    def request(self, method: str, key: str, body: str | None = None) -> tuple[int, str, str]:
        self.http[0].request(method, f"/buckets/races/keys/{key}", body, {"Content-Type": "text/plain"})
        answer = read(self.http[0])
        if answer[0] >= 500:
            raise OSError(f"HTTP {answer[0]}: {answer[1]}")
        return answer


def read(connection: http.client.HTTPConnection) -> tuple[int, str, str]:
    """Returns the status, the body and the ETag."""
    response = connection.getresponse()
    return response.status, response.read().decode(), response.getheader("ETag", "")


# Each race takes an unused key, and returns what was wrong.


def set_nx(pair: Pair, key: str) -> str | None:
    answers, value = pair.race(("SET", key, "a", "NX"), ("SET", key, "b", "NX")), pair.redis[0]("GET", key)
    return None if (answers, value) in ((["OK", None], "a"), ([None, "OK"], "b")) else f"{answers}, then {value}"


def incr(pair: Pair, key: str) -> str | None:
    answers, value = pair.race(("INCR", key), ("INCR", key)), pair.redis[0]("GET", key)
    return None if (sorted(answers), value) == ([1, 2], "2") else f"{answers}, then {value}"


def spop(pair: Pair, key: str) -> str | None:
    pair.redis[0]("SADD", key, "a", "b")
    answers, left = pair.race(("SPOP", key), ("SPOP", key)), pair.redis[0]("SCARD", key)
    return None if (set(answers), left) == ({"a", "b"}, 0) else f"{answers}, and {left} left"


def append(pair: Pair, key: str) -> str | None:
    answers, value = pair.race(("APPEND", key, "a"), ("APPEND", key, "b")), pair.redis[0]("GET", key)
    return None if (answers, value) in (([1, 2], "ab"), ([2, 1], "ba")) else f"{answers}, then {value}"


def if_none_match(pair: Pair, key: str) -> str | None:
    return pair.race_puts(key, {"If-None-Match": "*"})


def if_match(pair: Pair, key: str) -> str | None:
    pair.request("PUT", key, "old")
    return pair.race_puts(key, {"If-Match": pair.request("GET", key)[2]})


RACES: dict[str, Callable[[Pair, str], str | None]] = {
    "SET NX": set_nx,
    "INCR": incr,
    "SPOP": spop,
    "APPEND": append,
    "If-None-Match": if_none_match,
    "If-Match": if_match,
}


def run_races(target: Target, count: int) -> bool:
    """Uses every pair of nodes in turn. Returns whether all races were right."""
    pairs = [Pair(ports) for ports in itertools.permutations(target.ports, 2)]
    is_right = True
    for name, race in RACES.items():
        wrong: list[str] = []
        failed: list[str] = []
        for number in range(count):
            place = number % len(pairs)
            try:
                if found := race(pairs[place], f"{race.__name__}-{number}"):
                    wrong.append(found)
            except (OSError, http.client.HTTPException) as error:
                failed.append(str(error))
                # The other connection may still have an answer to read.
                pairs[place] = Pair(pairs[place].ports)
        example = f", such as {(wrong + failed)[0]}" if wrong or failed else ""
        print(f"  {name:<14} {len(wrong)} of {count:,} races wrong, {len(failed)} failed{example}", flush=True)
        is_right = is_right and not example
    return is_right


def draw(ports: list[int], first: int, stop: threading.Event) -> tuple[list[int], int]:
    """Returns the numbers that one worker drew, and how many calls failed. After a failure it tries the next node."""
    numbers: list[int] = []
    failures = 0
    while not stop.is_set():
        try:
            client = Client(ports[(first + failures) % len(ports)], timeout=5)
            while not stop.is_set():
                numbers.append(client("INCR", "orders"))
        except OSError:
            failures += 1
            time.sleep(0.02)
    return numbers, failures


def draw_order_numbers(options: argparse.Namespace, target: Target) -> bool:
    """Kills and restarts each node, the holder first, and adds a node after the first. Returns whether all is right."""
    holder, nodes = holder_of(target, "orders"), len(target.ports)
    names = [f"n{(holder + step) % nodes + 1}" for step in range(nodes)]
    faults = [f"{verb} {name}" for name in names for verb in ("kill", "start")]
    faults.insert(2, "add-node")
    stop = threading.Event()
    with ThreadPoolExecutor(WORKERS) as pool:
        workers = [pool.submit(draw, target.ports, first, stop) for first in range(WORKERS)]
        try:
            for fault in faults:
                time.sleep(options.pause)
                inflict(options, target, fault)
            time.sleep(options.pause)
        finally:
            stop.set()
    drawn = [worker.result()[0] for worker in workers]
    counts = Counter(itertools.chain(*drawn))
    twice = sum(count > 1 for count in counts.values())
    backwards = sum(later <= earlier for numbers in drawn for earlier, later in itertools.pairwise(numbers))
    print(
        f"  order numbers  {counts.total():,} drawn during {nodes} kills and a join: {twice} twice, {backwards} out of "
        f"order; {sum(worker.result()[1] for worker in workers)} calls failed",
        flush=True,
    )
    return all(drawn) and twice == 0 and backwards == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--coterie", default=".build/release/coterie", help="the binary")
    parser.add_argument("--races", type=int, default=1_000, help="races of each command")
    parser.add_argument("--nodes", type=int, nargs="+", default=[3, 5], help="the sizes of the clusters")
    parser.add_argument("--delay", type=int, default=1, help="milliseconds between two nodes during the races")
    parser.add_argument("--pause", type=float, default=1, help="seconds between two faults")
    options = parser.parse_args()
    if options.races < 1 or min(options.nodes) < 3 or min(options.delay, options.pause) < 0:
        parser.error("--races is at least 1, --nodes at least 3, and --delay and --pause at least 0")
    verdicts = []
    for nodes in options.nodes:
        with (
            tempfile.TemporaryDirectory() as scratch,
            cluster(options.coterie, f"{scratch}/data", nodes, ["--allow-faults"]) as target,
        ):
            print(f"{nodes} nodes", flush=True)
            # Without a delay, one node of a shared machine is often done before the other has begun.
            for one, other in itertools.combinations(range(1, nodes + 1), 2) if options.delay else []:
                inflict(options, target, f"fault delay n{one} n{other} {options.delay}ms")
            verdicts.append(run_races(target, options.races))
            inflict(options, target, "fault heal")
            for fault in FAULTS:
                seconds = takeover_seconds(options, target, fault)
                print(f"  holder {fault}  INCR answers again after {seconds:.2f} s", flush=True)
            verdicts.append(draw_order_numbers(options, target))
    print("All answers were right." if all(verdicts) else "Some answers were wrong or missing.")
    sys.exit(0 if all(verdicts) else 1)


if __name__ == "__main__":
    main()
