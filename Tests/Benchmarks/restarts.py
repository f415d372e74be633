"""Whether clients notice that nodes are killed and started in turn: `make restarts`.

Each client has keys of its own, gives each command to a node drawn at random, and reads what it wrote through another. One Redis would answer as the
model here does. No quorum promises all of that (Redis.md): on a machine that stalls nodes for half a second answers may differ.
"""

import argparse
import collections
import itertools
import random
import socket
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from clusters import cluster, inflict

CLIENTS = 10
KEYS = 40
# How a node goes, and comes back.
FAULTS = {
    "kill": ("kill {node}", "start {node}"),
    "wipe": ("kill {node}", "start {node} --wipe"),
    "pause": ("pause {node}", "resume {node}"),
    "cut": ("fault partition {node} {others}", "fault heal"),
}


class Client:
    def __init__(self, ports):
        self.ports, self.files, self.last = ports, {}, None

    def ask(self, command):
        """Raises OSError where it is refused, or its node goes away or hangs."""
        self.last = self.any_port()
        return self.ask_again(command)

    def ask_again(self, command):
        file = self.files.pop(self.last)
        file.write(command + "\r\n")
        file.flush()
        answer = read(file)
        self.files[self.last] = file
        return answer

    def any_port(self):
        for port in sorted(self.ports, key=lambda _: random.random()):
            try:
                if port not in self.files:
                    with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
                        self.files[port] = connection.makefile("rw", newline="")
                return port
            except OSError:
                continue
        raise OSError("no node is there")


def read(file):
    """As text; nil is empty."""
    line = file.readline().strip()
    if not line or line[0] == "-":
        raise OSError(line or "closed")
    if line[0] == "*":
        return " ".join(read(file) for _ in range(int(line[1:])))
    if line[0] == "$":
        return "" if line == "$-1" else file.readline().strip()
    return line[1:]


def draw(key, is_hash, value):
    """A write over a number or nothing, its answer, and the value afterwards."""
    digit, more = str(random.randint(1, 9)), str(int(value or 0) + 1)
    there, new = ("1", "0") if value else ("0", "1")
    if is_hash:
        return random.choice([(f"HSET {key} f {digit}", new, digit), (f"HINCRBY {key} f 1", more, more), (f"HDEL {key} f", there, "")])
    return random.choice([
        (f"SET {key} {digit}", "OK", digit), (f"INCR {key}", more, more), (f"DEL {key}", there, ""),
        (f"APPEND {key} {digit}", str(len(value) + 1), value + digit),
    ])


def work(ports, is_over):
    client, counts, values = Client(ports), collections.Counter(), {}
    for place in itertools.cycle(range(KEYS)):
        if is_over.is_set():
            return counts
        # A key of which the model is not sure any more is given up.
        key, value = values.pop(place, (f"{random.getrandbits(64):x}", ""))
        is_hash = place % 2 == 1
        write, answer, value = draw(key, is_hash, value)
        try:
            for command, wanted in (write, answer), (f"HGET {key} f" if is_hash else f"GET {key}", value):
                found = client.ask(command)
                counts["right" if found == wanted else "wrong"] += 1
                if found != wanted:
                    print(f"{command}: {found!r}, not {wanted!r} ({client.ask_again('COTERIE.RECEIPT')})\n", end="")
                    break
            else:
                values[place] = key, value
        except OSError:
            counts["failed"] += 1


def take_turn(options, target, place, ports):
    """`ports`: at which clients come. They leave the node once it has gone, and try it while it comes back."""
    names = [f"n{i + 1}" for i in range(len(target.ports))]
    node = names.pop(place)
    go, come = (words.format(node=node, others=",".join(names)) for words in FAULTS[options.fault])
    inflict(options, target, go)
    ports.remove(target.ports[place])
    time.sleep(options.away)
    ports.append(target.ports[place])
    inflict(options, target, come)
    time.sleep(3)


def play(options, nodes):
    is_over = threading.Event()
    with tempfile.TemporaryDirectory() as directory, cluster(options.coterie, f"{directory}/c", nodes, ["--allow-faults"]) as target, ThreadPoolExecutor(CLIENTS) as pool:
        ports = list(target.ports)
        clients = [pool.submit(work, ports, is_over) for _ in range(CLIENTS)]
        try:
            for turn in range(options.restarts):
                take_turn(options, target, nodes - 1 - turn % nodes, ports)
        finally:
            is_over.set()
        return sum((client.result() for client in clients), collections.Counter())


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--coterie", required=True)
    parser.add_argument("--restarts", type=int, default=5, help="in each of two clusters")
    parser.add_argument("--away", type=float, default=2.5, help="seconds")
    parser.add_argument("--fault", choices=FAULTS, default="kill")
    options = parser.parse_args()
    is_well = True
    for nodes in 3, 5:
        counts = play(options, nodes)
        print(f"{nodes} nodes: {counts['right']:,} answers right, {counts['wrong']:,} wrong; {counts['failed']:,} commands failed")
        is_well &= counts["right"] > 0 and counts["wrong"] == 0
    sys.exit(0 if is_well else 1)


if __name__ == "__main__":
    main()
