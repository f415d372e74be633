"""What caches, sessions, counters and carts ask of small keys, pipelined. A curve of `make scale`, a load of `make dist`, and by itself:

    everyday_commands.py [--rounds N] COTERIE...

prints the processor time of a command in µs: of three nodes of each program, and of Redis where it has the command. They run in turn.
"""

import argparse
import random
import tempfile
from contextlib import ExitStack
from statistics import median

from clusters import cluster, redis_server
from loads import VALUE_BYTES, Meter, redis_row
from riak_types import INCREMENT, adding, assigning, counting, request, riak_door

KEYS = 5_000
VALUE = "v" * VALUE_BYTES
# Name, how often, and words; # is a number below KEYS. Reads find what the writes before them have left.
COMMANDS = [
    ("SET", 60_000, f"SET plain:# {VALUE}"),
    ("GET", 150_000, "GET plain:#"),
    ("SET with EX", 60_000, f"SET ending:# {VALUE} EX 3600"),
    ("GET of those", 150_000, "GET ending:#"),
    ("GET of nothing", 150_000, "GET none:#"),
    ("MGET of 10", 15_000, "MGET" + " plain:#" * 10),
    ("EXISTS", 100_000, "EXISTS plain:#"),
    ("INCR", 50_000, "INCR counter:#"),
    ("HSET of 10", 25_000, "HSET hash:#" + "".join(f" field{n * 7 % 10} value" for n in range(10))),
    ("HSET of 1", 25_000, "HSET hash:# field3 other"),
    ("HGET", 60_000, "HGET hash:# field3"),
    ("HGETALL", 50_000, "HGETALL hash:#"),
    ("EXPIRE", 25_000, "EXPIRE hash:# 3600"),
    ("SADD", 25_000, "SADD set:# #"),
    ("SMEMBERS", 50_000, "SMEMBERS set:#"),
]
NAMES = [f"name {n * 7 % 10}" for n in range(10)]
# At Riak's door. Name, bucket type, how keys begin, and the operations of which one is drawn; None reads.
TYPED = [
    ("counter: add", "counters", "visits", [INCREMENT]),
    ("counter: read", "counters", "visits", [None]),
    ("set: add", "sets", "tags", [adding([name]) for name in NAMES]),
    ("set: read", "sets", "tags", [None]),
    ("cart: add", "maps", "cart", [counting([name]) for name in NAMES]),
    ("cart: read", "maps", "cart", [None]),
    ("map: assign 10", "maps", "user", [assigning(NAMES)]),
    ("map: assign 1", "maps", "user", [assigning([name]) for name in NAMES]),
    ("map: read", "maps", "user", [None]),
]


def row(name, count, words, target):
    return redis_row(target, name, count, f"-P 16 -r {KEYS} {words.replace('#', '__rand_int__')}")


def typed_row(name, bucket_type, start, operations, target, count=25_000, pipeline=200):
    requests = [request(bucket_type, f"{start}:{random.randrange(KEYS)}", random.choice(operations)) for _ in range(count)]
    with riak_door(target) as ask:
        meter = Meter(target)
        return meter.row(name, count, [ask(*requests[first : first + pipeline]) for first in range(0, count, pipeline)])


def curve(target):
    return [row(*command, target) for command in COMMANDS] + [typed_row(*command, target) for command in TYPED]


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--rounds", type=int, default=1, help="of which the median is told")
    parser.add_argument("programs", metavar="COTERIE", nargs="+")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch, ExitStack() as stack:
        clusters = [cluster(program, f"{scratch}/{number}", 3) for number, program in enumerate(options.programs)]
        *coteries, redis = map(stack.enter_context, [*clusters, redis_server()])
        for measure, commands, targets in ((row, COMMANDS, [*coteries, redis]), (typed_row, TYPED, coteries)):
            for command in commands:
                rounds = [[measure(*command, target)["processorMicroseconds"] for target in targets] for _ in range(options.rounds)]
                print(f"{command[0]:<16}" + "".join(f"{median(times):>8.1f} µs" for times in zip(*rounds)), flush=True)


if __name__ == "__main__":
    main()
