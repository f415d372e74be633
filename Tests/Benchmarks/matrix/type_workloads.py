"""The workloads of the replicated types."""

from riak_types import varint

from .operations import (
    ELEMENT,
    FALLING,
    INCREMENT,
    RISING,
    SERIAL,
    Operation,
    add,
    assign,
    contains,
    fetch,
    like,
    sized,
    update,
)
from .redis_workloads import SMALL, adding, in_batches
from .workload import Data, Operations, Size, Workload

ALL, NOT_IN_RIAK = "native riak http", "native http"
MANY, LARGE = Size(keys=5_000), Size(elements=10_000)


def one(operation: Operation, rival: str) -> Operations:
    return lambda _: [like(operation, rival)]


def elements(size: Size, bucket_type: str, command: str = "SADD", is_fresh: bool = False) -> Data:
    fill = in_batches(lambda some: like(add(bucket_type, some), adding(command, "#", some)))
    return Data(size, "elements", fill, is_fresh)


def add_new(bucket_type: str, command: str = "SADD") -> Operations:
    return one(add(bucket_type, [f"s{SERIAL}"]), f"{command} @ s{SERIAL}")


def fields(size: Size) -> Data:
    return Data(size, "elements", in_batches(lambda some: like(assign(some), adding("HSET", "# v", some))))


def on_many_keys(name: str, operations: Operations, clients: str = NOT_IN_RIAK) -> Workload:
    return Workload(name, Data(MANY, "keys", lambda size: operations(size)[:1]), operations, clients)


def switch(_: Size) -> list[Operation]:
    return [like(update("flags", b"\x01", '"enable"'), "SET @ 1"), like(update("flags", b"\0", '"disable"'), "SET @ 0")]


COUNT, READ_COUNT = one(INCREMENT, "INCR @"), one(fetch("counters"), "GET @")
ASSIGN = one(assign([ELEMENT]), f"HSET @ {ELEMENT} v")
COUNTERS = Data(MANY, "keys", COUNT)
# Its additions are too recent to be folded.
BUSY_COUNTER = Data(Size(elements=500), "elements", lambda size: size.elements * COUNT(size), is_fresh=True)
STOCK = Data(
    MANY, "keys", one(update("bcounters", b"\x01" + varint(2 * 10**9), '{"add":1000000000}'), "SET @ 1000000000")
)
MAPS = fields(SMALL)

WORKLOADS = [
    Workload("counter: add", COUNTERS, COUNT, ALL, "native"),
    Workload("counter: read", COUNTERS, READ_COUNT, ALL, "native"),
    Workload("counter: add to one busy key", BUSY_COUNTER, COUNT, "native"),
    Workload("counter: read one busy key", BUSY_COUNTER, READ_COUNT, "native"),
    Workload("set: add", elements(SMALL, "sets"), add_new("sets"), ALL),
    Workload("set: read", elements(SMALL, "sets"), one(fetch("sets"), "SMEMBERS @"), ALL, is_linear=True),
    Workload("set: add to one large set", elements(LARGE, "sets", is_fresh=True), add_new("sets"), "native"),
    Workload(
        "set: find in one large set",
        elements(LARGE, "sets"),
        one(contains(ELEMENT), f"SISMEMBER @ {ELEMENT}"),
        "http",
    ),
    Workload("map: assign", MAPS, ASSIGN, ALL),
    Workload("map: read", MAPS, one(fetch("maps"), "HGETALL @"), ALL, is_linear=True),
    Workload("map: assign in one large map", fields(LARGE), ASSIGN, "native"),
    Workload("gset: add", elements(SMALL, "gsets"), add_new("gsets"), ALL),
    Workload("hll: add", elements(SMALL, "hlls", "PFADD"), add_new("hlls", "PFADD"), ALL),
    Workload("hll: read", elements(SMALL, "hlls", "PFADD"), one(fetch("hlls"), "PFCOUNT @"), "riak"),
    Workload("bcounter: take", STOCK, one(update("bcounters", b"\x02\x02", '{"take":1}'), "DECR @"), NOT_IN_RIAK),
    on_many_keys(
        "register: assign", one(update("registers", sized(SERIAL.encode()), f'"{SERIAL}"'), f"SET @ {SERIAL}")
    ),
    on_many_keys("flag: switch", switch),
    on_many_keys("max: offer", one(update("maxima", RISING.encode(), SERIAL), f"ZADD @ GT {SERIAL} max")),
    on_many_keys("min: offer", one(update("minima", FALLING.encode(), f"-{SERIAL}"), f"ZADD @ LT -{SERIAL} min")),
]
