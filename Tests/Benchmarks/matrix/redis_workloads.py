"""The workloads of Redis' commands. Every write changes its key, since Valkey logs no write that changes nothing."""

import hashlib
from collections.abc import Callable

from .operations import ELEMENT, SERIAL, Operation, commands, numeral, writing
from .workload import Data, Operations, Size, Workload

BOTH = "redis cluster"
SMALL, LARGE = Size(keys=2_000, elements=10), Size(elements=20_000)


def in_batches(operation: Callable[[list[str]], Operation]) -> Operations:
    """Fills a collection. One update of a replicated type has at most 1,000 entries."""

    def fill(size: Size) -> list[Operation]:
        elements = [numeral(number) for number in range(size.elements)]
        return [operation(elements[first : first + 500]) for first in range(0, len(elements), 500)]

    return fill


def adding(command: str, entry: str, elements: list[str]) -> str:
    return f"{command} @ " + " ".join(entry.replace("#", element) for element in elements)


def collection(size: Size, command: str, entry: str = "#", is_fresh: bool = False) -> Data:
    return Data(size, "elements", in_batches(lambda some: writing(adding(command, entry, some))), is_fresh)


def strings(keys: int, command: str = "SET @ {}", database: int = 0) -> Data:
    return Data(Size(keys), "keys", lambda size: [writing(command.replace("{}", size.value))], database=database)


def read(*lines: str) -> Operations:
    return lambda _: [commands(line) for line in lines]


def write(*lines: str) -> Operations:
    """Each line is a request, in which `{}` is a value."""
    return lambda size: [writing(line.replace("{}", size.value)) for line in lines]


STRINGS, EXPIRING = strings(10_000), strings(10_000, "SET @ {} EX 86400")
COUNTERS, NOTHING = strings(10_000, "SET @ 0"), Data(Size(10_000), "bytes")
HASHES, LARGE_HASH = (collection(size, "HSET", "# value") for size in (SMALL, LARGE))
LISTS, LARGE_LIST = (collection(size, "RPUSH") for size in (SMALL, LARGE))
SETS, LARGE_SET = (collection(size, "SADD") for size in (SMALL, LARGE))
SORTED_SETS, LARGE_SORTED_SET = (collection(size, "ZADD", "# #") for size in (SMALL, LARGE))
SKETCHES = collection(SMALL, "PFADD")

# A rate limiter.
SCRIPT = "local n = redis.call('INCR', KEYS[1]) redis.call('PEXPIRE', KEYS[1], ARGV[1]) return n"
RUN_SCRIPT = f"EVALSHA {hashlib.sha1(SCRIPT.encode()).hexdigest()} 1 @ 86400000"

WORKLOADS = [
    Workload("MGET of 10", STRINGS, read("MGET" + " @@" * 10)),
    Workload("MSET of 10", STRINGS, write("MSET" + " @@ {}" * 10)),
    Workload("EXISTS", STRINGS, read("EXISTS @")),
    Workload("SET with EX", EXPIRING, write("SET @ {} EX 86400")),
    Workload("GET with a TTL", EXPIRING, read("GET @")),
    Workload("EXPIRE", EXPIRING, write("EXPIRE @ 86400")),
    Workload("INCR", COUNTERS, write("INCR @"), BOTH, BOTH),
    Workload("INCR of one key", Data(Size(), "keys"), write("INCR @")),
    Workload("SETBIT", strings(10_000), write("SETBIT @ 7 1", "SETBIT @ 7 0"), shares_key=True),
    Workload("HSET", HASHES, write(f"HSET @ {ELEMENT} {SERIAL}"), BOTH, BOTH),
    Workload("HGET", HASHES, read(f"HGET @ {ELEMENT}"), BOTH, "redis"),
    Workload("HGETALL", HASHES, read("HGETALL @"), is_linear=True),
    Workload("HSET in one large hash", LARGE_HASH, write(f"HSET @ {ELEMENT} {SERIAL}")),
    Workload("HGET in one large hash", LARGE_HASH, read(f"HGET @ {ELEMENT}")),
    Workload("RPUSH and LPOP", LISTS, write(f"RPUSH @ {SERIAL}", "LPOP @"), BOTH, shares_key=True),
    Workload("LRANGE of 10", LISTS, read("LRANGE @ 0 9")),
    Workload("RPUSH and LPOP in one large list", LARGE_LIST, write(f"RPUSH @ {SERIAL}", "LPOP @"), shares_key=True),
    Workload("SADD and SREM", SETS, write(f"SADD @ s{SERIAL}", f"SREM @ s{SERIAL}"), shares_key=True),
    Workload("SMEMBERS", SETS, read("SMEMBERS @"), is_linear=True),
    Workload("SISMEMBER in one large set", LARGE_SET, read(f"SISMEMBER @ {ELEMENT}")),
    Workload("ZADD", SORTED_SETS, write(f"ZADD @ {SERIAL} {ELEMENT}"), BOTH, "redis"),
    Workload("ZRANGE of 10", SORTED_SETS, read("ZRANGE @ 0 9")),
    Workload("ZADD in one large set", LARGE_SORTED_SET, write(f"ZADD @ {SERIAL} {ELEMENT}")),
    Workload("ZRANK in one large set", LARGE_SORTED_SET, read(f"ZRANK @ {ELEMENT}")),
    Workload("PFADD", SKETCHES, write(f"PFADD @ s{SERIAL}")),
    Workload("PFCOUNT", SKETCHES, read("PFCOUNT @")),
    Workload(
        "MULTI of 2 writes", NOTHING, lambda size: [writing("MULTI", "INCR @n", f"SET @ {size.value}", "EXEC")], BOTH
    ),
    Workload("EVALSHA", Data(Size(10_000), "keys"), write(RUN_SCRIPT), BOTH, greeting=("SCRIPT", "LOAD", SCRIPT)),
    Workload("SCAN of 100", STRINGS, read("SCAN 0 COUNT 100")),
    # In a database of its own, whose size does not depend on the workloads that ran before.
    Workload("DBSIZE", strings(2_000, database=1), read("DBSIZE")),
    Workload(
        "PUBLISH",
        Data(Size(), "bytes"),
        lambda size: [commands(f"PUBLISH news {size.value}")],
        listener="subscriber",
        is_linear=True,
    ),
]
