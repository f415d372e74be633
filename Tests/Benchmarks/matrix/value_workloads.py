"""The workloads of values, siblings, conditions, indexes and the change feed."""

from .operations import KEY, NAME, SERIAL, Operation, commands, delete, get, index_query, like, numeral, put, writing
from .workload import Data, Size, Workload

ALL, OURS = "redis cluster native riak http", "native riak http"
NEW_KEY = KEY + SERIAL


def set_value(size: Size) -> list[Operation]:
    return [put("lww", size.value) | writing(f"SET @ {size.value}")]


def get_value(_: Size) -> list[Operation]:
    return [get("lww") | commands("GET @")]


def mixed(size: Size) -> list[Operation]:
    return 4 * get_value(size) + set_value(size)


def create(size: Size) -> list[Operation]:
    return [put("default", size.value, NEW_KEY, if_absent=True) | writing(f"SET @{SERIAL} {size.value} NX")]


def set_and_delete(size: Size) -> list[Operation]:
    first = put("lww", size.value, NEW_KEY) | writing(f"SET @{SERIAL} {size.value}")
    return [first, delete("lww", NEW_KEY) | writing(f"DEL @{SERIAL}")]


def replace_value(size: Size) -> list[Operation]:
    return [like(get("default"), "GET @"), like(put("default", size.value, replaces=True), f"SET @ {size.value}")]


def add_siblings(size: Size) -> list[Operation]:
    return size.elements * [like(put("default", size.value), f"RPUSH @ {size.value}")]


def indexed(size: Size, key: str) -> Operation:
    """The drawn number is the term. Valkey's index is a sorted set."""
    rival = ["MULTI", f"SET {NAME}:{key} {size.value}", f"ZADD {NAME} {KEY} {key}", "EXEC"]
    return like(put("lww", size.value, key, term=KEY), *rival)


def watched(size: Size) -> list[Operation]:
    return [like(put("lww", size.value, NEW_KEY), f"SET @{SERIAL} {size.value}", f"PUBLISH news {size.value}")]


VALUES = Data(Size(keys=50_000), "keys", set_value)
LARGE_VALUES = Data(Size(keys=200, bytes=16 << 10), "bytes", set_value)
NEW_KEYS = Data(Size(keys=10_000), "bytes")
ONE_SIBLING = Data(Size(keys=10_000), "keys", lambda size: [like(put("default", size.value), f"SET @ {size.value}")])
SIBLINGS = Data(Size(keys=1_000, elements=2), "elements", add_siblings)
# Ten records have each term.
INDEXED = Data(Size(keys=1_000), "keys", lambda size: [indexed(size, f"{KEY}-{n}") for n in range(10)])
FIRST, LAST = numeral(0), numeral(10**8)

# HTTP's CPU time is held against that of Redis' protocol on these.
SET = Workload("SET", VALUES, set_value, ALL, ALL)
GET = Workload("GET", VALUES, get_value, ALL, ALL)

WORKLOADS = [
    SET,
    GET,
    Workload("4 GET to 1 SET", VALUES, mixed, ALL, "redis cluster native"),
    Workload("SET of 16 KiB", LARGE_VALUES, set_value, "redis " + OURS, is_linear=True),
    Workload("GET of 16 KiB", LARGE_VALUES, get_value, "redis " + OURS, is_linear=True),
    Workload("SET NX", NEW_KEYS, create, ALL, "redis", is_linear=True),
    Workload("SET and DEL", NEW_KEYS, set_and_delete, "redis " + OURS, shares_key=True, is_linear=True),
    Workload("siblings: read, then replace", ONE_SIBLING, replace_value, OURS, shares_key=True),
    Workload("siblings: read 2", SIBLINGS, lambda _: [like(get("default"), "LRANGE @ 0 -1")], OURS, is_linear=True),
    Workload("index: put", INDEXED, lambda size: [indexed(size, f"{KEY}-0")], OURS),
    Workload(
        "index: match of 10",
        INDEXED,
        lambda _: [like(index_query(KEY), f"ZRANGE {NAME} {KEY} {KEY} BYSCORE")],
        "riak http",
    ),
    Workload(
        "index: page of 100",
        INDEXED,
        lambda _: [like(index_query(FIRST, LAST), f"ZRANGE {NAME} {FIRST} {LAST} BYSCORE LIMIT 0 100")],
        "riak http",
    ),
    Workload(
        "feed: watched put", Data(Size(keys=10_000), "bytes"), watched, "native", listener="watcher", is_linear=True
    ),
]
