"""Clients that give the same command at the same moment, spread over the nodes: what they are told must fit what one
of them after the other would have been told.

    race.py PORT[,PORT...] [ROUNDS]
"""

import sys
import threading
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from resp import Client

CLIENTS = 8


def once(answers):
    """One client got it, and the others nothing."""
    return sum(answer not in (0, None) for answer in answers) == 1


def all_differ(answers):
    return len(set(answers)) == len(answers)


# A name, what is there before, what each client says, and what must hold of the answers and of the key afterwards.
RACES = [
    ("SET NX", [], lambda i: ("SET", "k", i, "NX"), lambda a, c: a.count("OK") == 1),
    ("GETSET", [("SET", "k", "old")], lambda i: ("GETSET", "k", i), lambda a, c: all_differ(a)),
    ("GETDEL", [("SET", "k", "old")], lambda i: ("GETDEL", "k"), lambda a, c: once(a)),
    ("DEL", [("SET", "k", "old")], lambda i: ("DEL", "k"), lambda a, c: once(a)),
    ("INCR", [], lambda i: ("INCR", "k"), lambda a, c: sorted(a) == list(range(1, CLIENTS + 1))),
    ("APPEND", [], lambda i: ("APPEND", "k", i), lambda a, c: all_differ(a) and c("STRLEN", "k") == CLIENTS),
    ("EXPIRE NX", [("SET", "k", "v")], lambda i: ("EXPIRE", "k", 100, "NX"), lambda a, c: once(a)),
    ("SADD", [], lambda i: ("SADD", "k", "m"), lambda a, c: once(a)),
    ("HSETNX", [], lambda i: ("HSETNX", "k", "f", i), lambda a, c: once(a)),
    ("SREM", [("SADD", "k", "a", "b")], lambda i: ("SREM", "k", "a"), lambda a, c: once(a)),
    ("SPOP", [("SADD", "k", *range(24))], lambda i: ("SPOP", "k"), lambda a, c: all_differ(a) and c("SCARD", "k") == 16),
    (
        "SPOP 3", [("SADD", "k", *range(24))], lambda i: ("SPOP", "k", 3),
        lambda a, c: all_differ(sum(a, [])) and c("SCARD", "k") == 0,
    ),
    ("ZADD NX", [], lambda i: ("ZADD", "k", "NX", i, "m"), lambda a, c: once(a)),
    (
        "ZADD GT", [("ZADD", "k", -1, "m")], lambda i: ("ZADD", "k", "GT", i, "m"),
        lambda a, c: c("ZSCORE", "k", "m") == str(CLIENTS - 1),
    ),
]


def race(clients, before, says, fits):
    clients[0]("DEL", "k")
    for command in before:
        clients[0](*command)
    barrier = threading.Barrier(CLIENTS)

    def run(place):
        barrier.wait()
        return clients[place](*says(place))

    with ThreadPoolExecutor(CLIENTS) as pool:
        answers = list(pool.map(run, range(CLIENTS)))
    return None if fits(answers, clients[0]) else answers


def main():
    ports = [int(port) for port in sys.argv[1].split(",")]
    clients = [Client(ports[place % len(ports)]) for place in range(CLIENTS)]
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 30
    failed = False
    for name, before, says, fits in RACES:
        wrong = [found for found in (race(clients, before, says, fits) for _ in range(rounds)) if found]
        failed = failed or bool(wrong)
        print(f"{name:<9} {len(wrong)} of {rounds} rounds wrong" + (f", such as {wrong[0]}" if wrong else ""))
    sys.exit(1 if failed else 0)


main()
