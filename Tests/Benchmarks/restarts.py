"""Whether clients notice that nodes go and come in turn: `make bench PART=restarts`.

Each client has keys of its own, gives each command to a node drawn at random, and reads what it wrote through another; now and then it lists them. One Redis would answer as the
model here does. No quorum promises all of that (docs/clients/redis.md): on a machine that stalls nodes for half a second answers may differ.

Only commands at the node whose turn it is may fail; and, where that node goes without warning, one of each client that it was carrying.
"""

import argparse
import collections
import itertools
import os
import random
import select
import signal
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from clusters import cluster, inflict, pid_of, redis_ports
from resp import Client

CLIENTS = 10
KEYS = 40
LIST_EACH = 100
# How a node goes without warning, and comes back.
ACCIDENTS = {
    "kill": ("kill {node}", "start {node}"),
    "wipe": ("kill {node}", "start {node} --wipe"),
    "pause": ("pause {node}", "resume {node}"),
    "cut": ("fault partition {node} {others}", "fault heal"),
}


class Nodes:
    """`ports`: at which clients come, by node, the next to go first. They leave a node once it has gone, and try it while it comes back."""

    def __init__(self, options, fault, target):
        self.options, self.fault, self.target = options, fault, target
        self.ports = {f"n{i + 1}": port for i, port in reversed(list(enumerate(target.ports)))}
        self.added = (f"n{number}" for number in itertools.count(len(self.ports) + 1))
        self.in_turn = None

    def take_turn(self):
        node, *others = self.ports
        self.in_turn = self.ports[node]
        if self.fault == "replace":
            (self.ports[next(self.added)],) = redis_ports(self.do("add-node"))
            self.do(f"remove-node {node}")
            del self.ports[node]
        elif self.fault == "stop":
            terminate(pid_of(self.target.directory, node))
            self.come_back(node, f"start {node}")
        else:
            go, come = (words.format(node=node, others=",".join(others)) for words in ACCIDENTS[self.fault])
            self.do(go)
            self.come_back(node, come)
        time.sleep(3)

    def come_back(self, node, words):
        port = self.ports.pop(node)
        time.sleep(self.options.away)
        self.ports[node] = port
        self.do(words)

    def do(self, words):
        return inflict(self.options, self.target, words)


def terminate(pid):
    process = os.pidfd_open(pid)
    os.kill(pid, signal.SIGTERM)
    select.select([process], [], [])
    os.close(process)


def draw(key, is_hash, value):
    """A write over a number or None, its answer, and the value afterwards."""
    digit, more, there = str(random.randint(1, 9)), int(value or 0) + 1, int(value is not None)
    if is_hash:
        return random.choice([(f"HSET {key} f {digit}", 1 - there, digit), (f"HINCRBY {key} f 1", more, str(more)), (f"HDEL {key} f", there, None)])
    longer = (value or "") + digit
    return random.choice([
        (f"SET {key} {digit}", "OK", digit), (f"INCR {key}", more, str(more)), (f"DEL {key}", there, None),
        (f"APPEND {key} {digit}", len(longer), longer),
    ])


class Worker:
    def __init__(self, nodes):
        self.nodes, self.clients, self.counts, self.longest = nodes, {}, collections.Counter(), 0
        self.prefix = f"{random.getrandbits(32):x}:"

    def run(self, is_over):
        values = {}
        for place in itertools.cycle(range(KEYS)):
            if is_over.is_set():
                return
            # A key of which the model is not sure any more is given up.
            key, value = values.pop(place, (f"{self.prefix}{random.getrandbits(64):x}", None))
            is_hash = place % 2 == 1
            write, answer, value = draw(key, is_hash, value)
            if self.expect(write, answer) and self.expect(f"HGET {key} f" if is_hash else f"GET {key}", value):
                values[place] = key, value
            if random.randrange(LIST_EACH) == 0:
                self.expect_listed(dict(values.values()))

    def expect_listed(self, values):
        """The answer is the keys that are missing, or are listed and gone."""
        self.expect(f"KEYS {self.prefix}*", [], lambda listed: [key for key, value in values.items() if (key in listed) == (value is None)])

    def expect(self, command, wanted, reduce=lambda answer: answer):
        port, client = self.take_any()
        asked = time.monotonic()
        try:
            found = reduce(client(*command.split()))
            self.longest = max(self.longest, time.monotonic() - asked)
            self.counts["right" if found == wanted else "wrong"] += 1
            if found != wanted:
                print(f"{command}: {found!r}, not {wanted!r} (last receipt: {' '.join(map(str, client('COTERIE.RECEIPT') or []))})\n", end="")
        except OSError as error:
            self.counts["failed there" if port == self.nodes.in_turn else "failed"] += 1
            if port != self.nodes.in_turn:
                print(f"{command}: {error}\n", end="")
            return False
        self.clients[port] = client
        return found == wanted

    def take_any(self):
        for port in sorted(list(self.nodes.ports.values()), key=lambda _: random.random()):
            try:
                return port, self.clients.pop(port, None) or Client(port, timeout=8)
            except OSError:
                continue
        raise SystemExit("no node is there")


def play(options, fault, size):
    """Whether all was as it should be."""
    is_over = threading.Event()
    with tempfile.TemporaryDirectory() as directory, cluster(options.coterie, f"{directory}/c", size, ["--allow-faults"]) as target, ThreadPoolExecutor(CLIENTS) as pool:
        nodes = Nodes(options, fault, target)
        workers = [Worker(nodes) for _ in range(CLIENTS)]
        runs = pool.map(lambda worker: worker.run(is_over), workers)
        try:
            for _ in range(options.restarts):
                nodes.take_turn()
        finally:
            is_over.set()
        list(runs)
    counts = sum((worker.counts for worker in workers), collections.Counter())
    print(
        f"{fault}, {size} nodes: {counts['right']:,} answers right, {counts['wrong']:,} wrong, the slowest after {1_000 * max(worker.longest for worker in workers):,.0f} ms; "
        f"{counts['failed there']:,} commands failed at the node that went, {counts['failed']:,} at others"
    )
    allowed = CLIENTS * options.restarts if fault in ACCIDENTS else 0
    return counts["right"] > 0 and counts["wrong"] == 0 and counts["failed"] <= allowed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--coterie", required=True)
    parser.add_argument("--restarts", type=int, default=5, help="in each cluster")
    parser.add_argument("--away", type=float, default=2.5, help="seconds")
    parser.add_argument(
        "--fault", choices=[*ACCIDENTS, "stop", "replace"], nargs="+", default=["kill", "stop", "replace"],
        help="stop: by SIGTERM; replace: a new node joins, and the old one leaves",
    )
    options = parser.parse_args()
    sys.exit(0 if all([play(options, fault, size) for fault in options.fault for size in (3, 5)]) else 1)


if __name__ == "__main__":
    main()
