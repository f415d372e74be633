"""What every release since 6e9d7128 can store, and the requests that a later build must answer about it.

The expected answers come from what was written, not from what the binary returned.
"""

import json
import socket
import struct
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from typing import Any

from answers import Check, Reader

# The stored layout holds the members' addresses, so they cannot be chosen when the test runs.
# Each program that imports this module sets a loopback address that no other program is likely to use.
HOST = ""
BASE_PORT = 21100
HTTP_PORT, RIAK_PORT, RESP_PORT = BASE_PORT + 1001, BASE_PORT + 1101, BASE_PORT - 999
YEAR_2100 = 4102444800
TEXT = {"Content-Type": "text/plain"}
JSON = {"Content-Type": "application/json"}

# Runs a command of the binary on the local cluster, and returns its output.
Coterie = Callable[[str], str]

reads: list[Check] = []
writes: list[Check] = []


def http(
    method: str, path: str, body: str | None = None, headers: dict[str, str] | None = None, node: int = 1
) -> HTTPResponse:
    connection = HTTPConnection(HOST, HTTP_PORT + node - 1, timeout=60)
    connection.request(method, path, body and body.encode(), headers or {})
    response = connection.getresponse()
    text = response.read()
    connection.close()
    if response.status >= 400:
        raise RuntimeError(f"{method} {path}: {response.status} {text!r}")
    return response


def redis(*commands: str, node: int = 1) -> None:
    """Sends the commands on one connection."""
    reply = Reader(HOST, HTTP_PORT + node - 1, RESP_PORT + node - 1).ask("\r\n".join(commands))
    if not reply or any(line.startswith("-") for line in reply):
        raise RuntimeError(f"{commands}: {reply}")


def field(number: int, value: bytes) -> bytes:
    """A length-delimited protobuf field of less than 128 bytes."""
    return bytes([number << 3 | 2, len(value)]) + value


def put_with_index(bucket: str, key: str, index: str, term: str) -> None:
    """Stores over protobuf, which keeps the case of an index name."""
    pair = field(1, index.encode()) + field(2, term.encode())
    content = field(1, key.encode()) + field(2, b"text/plain") + field(10, pair)
    message = b"\x0b" + field(1, bucket.encode()) + field(2, key.encode()) + field(4, content)
    with socket.create_connection((HOST, RIAK_PORT), timeout=60) as connection:
        connection.sendall(struct.pack(">I", len(message)) + message)
        if connection.makefile("rb").read(5)[4] != 12:
            raise RuntimeError(f"the put of {bucket}/{key} was refused")


def context(path: str, r: str = "all") -> dict[str, str]:
    return {"X-Riak-Vclock": http("GET", f"{path}?r={r}").headers["X-Riak-Vclock"]}


def expect(path: str, status: int = 200, **answer: Any) -> None:
    reads.append({"path": path if "?" in path else f"{path}?r=all", "status": status, **answer})


def expect_redis(command: str, *reply: str, database: int = 0) -> None:
    if database:
        command, reply = f"SELECT {database}\r\n{command}", ("+OK", *reply)
    reads.append({"redis": command, "reply": reply})


def store(path: str, value: str) -> None:
    http("PUT", path, value, TEXT)
    expect(path, text=value)


def update(path: str, operations: list[Any], value: Any) -> None:
    """Sends the operations through n1, n2 and n3 in turn, so that the object has dots of several members."""
    for number, operation in enumerate(operations):
        http("POST", f"{path}?w=all", json.dumps(operation), JSON, node=number % 3 + 1)
    expect(path, json={"value": value})


def write_values() -> None:
    for number in range(60):
        store(f"/buckets/bulk/keys/k{number}", f"value {number} " * 20)
    expect("/buckets/bulk/keys?keys=true", json={"keys": [f"k{number}" for number in range(60)]})
    store("/buckets/odd/keys/%00%FF%2F%C3%A9", "a key of any bytes: é")
    described = {"Content-Type": "text/csv", "X-Riak-Meta-Author": "alice"}
    http("PUT", "/buckets/odd/keys/described", "a,b", described)
    expect("/buckets/odd/keys/described", text="a,b", headers=described)
    http("PUT", "/types/lww/buckets/b/keys/k?w=all", "first", TEXT)
    store("/types/lww/buckets/b/keys/k", "second")
    for key in ("kept", "resolved"):
        for node, value in enumerate(("milk", "eggs", "bread"), start=1):
            http("PUT", f"/buckets/carts/keys/{key}", value, TEXT, node=node)
        expect(f"/buckets/carts/keys/{key}", 300, siblings=["bread", "eggs", "milk"])


def write_indexes() -> None:
    http("PUT", "/buckets/users/keys/ann", "ann", TEXT | {"X-Riak-Index-age_int": "31", "X-Riak-Index-Team_bin": "A"})
    put_with_index("users", "bob", "userId_bin", "Bob")
    put_with_index("users", "cay", "age_int", "45")
    expect("/buckets/users/index/age_int/30/50?", json={"keys": ["ann", "cay"]})
    expect("/buckets/users/index/team_bin/A?", json={"keys": ["ann"]})
    expect("/buckets/users/index/userId_bin/Bob?", json={"keys": ["bob"]})
    expect("/buckets/users/index/userid_bin/Bob?", json={"keys": ["bob"]})


def write_types() -> None:
    def key(bucket_type: str) -> str:
        return f"/types/{bucket_type}/buckets/b/datatypes/k"

    update(key("counters"), [5, -2, 39], 42)
    update(key("sets"), [{"add_all": ["a", "b"]}, {"add": "c"}], ["a", "c"])
    http("POST", key("sets"), json.dumps({"remove": "b"}), JSON | context(key("sets")))
    update(key("gsets"), [{"add": "a"}, {"add": "b"}], ["a", "b"])
    update(key("hlls"), [{"add_all": ["a", "b"]}, {"add_all": ["b", "c"]}], 3)
    update(key("flags"), ["enable"], True)
    update(key("registers"), ["old", "new"], "new")
    update(key("maxima"), [7, 9, 8], 9)
    update(key("minima"), [7, -9, 8], -9)
    update(key("bcounters"), [{"add": 5}, {"add": 4}], {"amount": 9})
    fields = {"n_counter": 1, "s_set": {"add": "a"}, "r_register": "x", "f_flag": "enable"}
    update(
        key("maps"),
        [{"update": fields}, {"update": {"n_counter": 2, "m_map": {"update": {"n_counter": 4}}}}],
        {"n_counter": 3, "s_set": ["a"], "r_register": "x", "f_flag": True, "m_map": {"n_counter": 4}},
    )


def write_redis(database: int = 0, *options: str) -> None:
    """`options` are commands that precede each write on its connection."""
    write = partial(redis, f"SELECT {database}", *options)
    read = partial(expect_redis, database=database)
    for command in (
        "SET string hello",
        "APPEND string !",
        "INCRBY number 41",
        "INCR number",
        "INCRBYFLOAT decimal 1.25",
        "HSET hash a 1 b 2 gone 3",
        "HINCRBY hash a 4",
        "HDEL hash gone",
        "SADD set a b gone",
        "SREM set gone",
        "ZADD ranking 1 a 2 b",
        "ZINCRBY ranking 2.5 a",
        "PFADD sketch a b c",
        "INCRBY reset 5",
        "DEL reset",
        "INCR reset",
        "SET persisted x EX 1000",
        "PERSIST persisted",
    ):
        write(command)
    read("GET string", "hello!")
    read("GET number", "42")
    read("GET decimal", "1.25")
    read("HMGET hash a b gone", "5", "2", "$-1")
    read("SMISMEMBER set a b gone", ":1", ":1", ":0")
    read("ZRANGE ranking 0 -1 WITHSCORES", "b", "2", "a", "3.5")
    read("PFCOUNT sketch", ":3")
    read("GET reset", "1")
    read("TTL persisted", ":-1")
    for key in ("string", "number", "hash", "set", "ranking", "sketch"):
        write(f"EXPIREAT {key} {YEAR_2100}")
        read(f"EXPIRETIME {key}", f":{YEAR_2100}")


def write_patches(name: str) -> None:
    """Small changes of a large object become patches or pages. With one replica, no peer can make up for one."""
    members = [f"m{number:03}" for number in range(150)]
    for number in range(4):
        path = f"/types/sets_n1/buckets/{name}/datatypes/k{number}"
        update(path, [{"add_all": members}, {"add": "x"}, {"add": "y"}], [*members, "x", "y"])
    redis(f"HSET {name} " + " ".join(f"{member} v" for member in members))
    redis(f"HSET {name} m000 changed")
    redis(f"HDEL {name} m001")
    expect_redis(f"HLEN {name}", ":149")
    expect_redis(f"HMGET {name} m000 m001 m149", "changed", "$-1", "v")


def write_single_copies(bucket: str) -> None:
    for number in range(24):
        store(f"/types/n1/buckets/{bucket}/keys/k{number}", f"only copy {number}")


def write_while_a_node_is_dead() -> None:
    """The dead node holds up the collection of tombstones, and some single copies exist only as hints."""
    for number in range(8):
        path = f"/buckets/deleted/keys/k{number}"
        http("DELETE", path)
        expect(path, 404)
        redis(f"DEL deleted{number}")
        expect_redis(f"EXISTS deleted{number}", ":0")
        store(f"/buckets/missed/keys/k{number}", f"missed {number}")
    expect("/buckets/deleted/keys?keys=true", json={"keys": []})
    write_single_copies("hinted")
    redis("SET expired x PX 3000")
    expect_redis("EXISTS expired", ":0")


def plan_later_writes() -> None:
    """What a later build writes must build on the stored clocks, and honour a context of this release."""
    cart = "/buckets/carts/keys/resolved"
    counter = "/types/counters/buckets/b/datatypes/k"
    writes.extend(
        [
            {"method": "PUT", "path": cart, "send": TEXT | context(cart), "body": "all three", "status": 204},
            {"path": f"{cart}?r=all", "status": 200, "text": "all three"},
            {"method": "POST", "path": counter, "send": JSON, "body": "1", "status": 204},
            {"path": f"{counter}?r=all", "status": 200, "json": {"value": 43}},
            {"redis": "INCR number", "reply": [":43"]},
            {"redis": "EXPIRETIME number", "reply": [f":{YEAR_2100}"]},
            {"redis": "SET string again", "reply": ["+OK"]},
            {"redis": "GET string", "reply": ["again"]},
            {"redis": "HSET early m001 back", "reply": [":1"]},
            {"redis": "HLEN early", "reply": [":150"]},
        ]
    )


@contextmanager
def local_cluster(binary: Path, folder: Path, settings: str) -> Iterator[Coterie]:
    def coterie(words: str) -> str:
        command = [binary, *words.split(), "--data", folder]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    try:
        coterie(
            f"local up --detach --nodes 3 --partitions 8 --host {HOST} --base-port {BASE_PORT}"
            f" --storage-segment-bytes 32KiB --storage-checkpoint-bytes 32KiB {settings}"
        )
        yield coterie
    finally:
        coterie("local down")
    time.sleep(3)  # The last TTL runs out on disk.


def write_and_add_a_node(coterie: Coterie) -> None:
    coterie("type create sets_n1 type=set n=1")
    http("PUT", "/buckets/tuned/props", json.dumps({"props": {"r": 1}}), JSON)
    expect("/buckets/tuned/props?", json={"props": {"r": 1}})
    write_values()
    write_indexes()
    write_types()
    write_redis()
    write_single_copies("moved")
    coterie("local add-node")
    coterie("cluster watch")
    # The early patches end up under a checkpoint; the late ones are replayed from the log.
    write_patches("early")
    for number in range(40):
        store(f"/buckets/filler/keys/k{number}", f"{number:04}" * 256)


def write_and_kill_a_node(coterie: Coterie) -> None:
    write_patches("late")
    for number in range(8):
        http("PUT", f"/buckets/deleted/keys/k{number}?w=all", "doomed", TEXT)
        redis(f"SET deleted{number} doomed")
    plan_later_writes()
    coterie("local kill n4")
    write_while_a_node_is_dead()


def fill(binary: Path, folder: Path) -> None:
    """The whole sequence, as it wrote the directories of 6e9d7128."""
    with local_cluster(binary, folder, "--storage-spare-segments 0") as coterie:
        write_and_add_a_node(coterie)
        write_and_kill_a_node(coterie)
