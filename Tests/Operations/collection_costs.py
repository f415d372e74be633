"""The time of one request about a large collection, against the same about a collection of ten."""

import argparse
import http.client
import json
import random
import statistics
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from local import cluster
from resp_connection import Connection

SMALL, BATCH, ROUNDS, REQUESTS = 10, 1_000, 5, 100
# So many of the store's own sets do not fit a node's cache together.
OWN_SETS = 10

FILLS = {
    "set": lambda number: [f"m{number}"],
    "hash": lambda number: [f"m{number}", "value"],
    "zset": lambda number: [str(number), f"m{number}"],
    "list": lambda number: [f"m{number}"],
}
ADDS = {"set": "SADD", "hash": "HSET", "zset": "ZADD", "list": "RPUSH"}
# Each leaves the size as it was.
COMMANDS = [
    "SADD set:{size} new{n}; SREM set:{size} new{n}",
    "SISMEMBER set:{size} m{n}",
    "SCARD set:{size}",
    "SSCAN set:{size} 0",
    "HSET hash:{size} m{n} other",
    "HGET hash:{size} m{n}",
    "ZINCRBY zset:{size} 1 m{n}",
    "ZRANK zset:{size} m{n}",
    "LPUSH list:{size} job; RPOP list:{size}",
]


def batches(size: int) -> Iterator[range]:
    return (range(start, min(size, start + BATCH)) for start in range(0, size, BATCH))


def compare(what: str, large: int, request: Callable[[int], object]) -> None:
    def seconds(size: int) -> float:
        began = time.monotonic()
        for _ in range(REQUESTS):
            request(size)
        return (time.monotonic() - began) / REQUESTS

    rounds = [(seconds(SMALL), seconds(large)) for _ in range(ROUNDS)]
    ratio = statistics.median(slow / fast for fast, slow in rounds)
    print(f"{what:50} {1000 * statistics.median(slow for _, slow in rounds):7.2f} ms {ratio:6.2f} ×", flush=True)


def redis(port: int, large: int) -> None:
    connection = Connection(port, 2, 0)

    def ask(words: list[str]) -> None:
        reply = connection.ask(words)
        assert reply.kind != "-", f"{words[:2]}: {reply}"

    for family, fill in FILLS.items():
        print(f"filling a {family} of {large:,}", flush=True)
        for size in (SMALL, large):
            for batch in batches(size):
                ask([ADDS[family], f"{family}:{size}", *(word for number in batch for word in fill(number))])
    for line in COMMANDS:

        def request(size: int, line: str = line) -> None:
            for command in line.format(size=size, n=random.randrange(size)).split(";"):
                ask(command.split())

        compare(line.replace(":{size}", "").replace("{n}", ""), large, request)


def own_sets(port: int, large: int) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", port)

    def ask(size: int, query: str = "", update: object = None, key: int | None = None) -> None:
        path = f"/types/sets/buckets/{size}/datatypes/{random.randrange(OWN_SETS) if key is None else key}{query}"
        body = None if update is None else json.dumps(update)
        connection.request("POST" if body else "GET", path, body, {"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read()
        assert answer.status < 300, f"{path}: {answer.status} {text!r}"

    print(f"filling {OWN_SETS} sets of {large:,}", flush=True)
    for key in range(OWN_SETS):
        for size in (SMALL, large):
            for batch in batches(size):
                ask(size, update={"add_all": [f"m{number}" for number in batch]}, key=key)
    compare("set: add", large, lambda size: ask(size, update={"add": f"m{random.randrange(size)}"}))
    compare("set: element", large, lambda size: ask(size, f"?element=m{random.randrange(size)}"))
    compare("set: count", large, lambda size: ask(size, "?count=true"))
    compare("set: a page of ten", large, lambda size: ask(size, f"?page=1/{size // SMALL}"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("coterie", type=Path)
    parser.add_argument("--elements", type=int, default=1_000_000, help="the store's own sets get a tenth each")
    options = parser.parse_args()
    with cluster(options.coterie, 3) as nodes:
        redis(nodes.ports("redis")[0], options.elements)
        own_sets(nodes.ports("http")[0], options.elements // OWN_SETS)


if __name__ == "__main__":
    main()
