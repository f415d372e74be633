"""Requests in each protocol, as templates whose holes the load generator fills."""

import json
import struct
import zlib
from dataclasses import dataclass, replace

import riak_types
from riak_types import field, varint

# A hole is as long as what replaces it, so the lengths in a template stay right.
KEY, OTHER, ELEMENT, SERIAL = "<<key...>>", "<<other.>>", "<<elem..>>", "<<serial>>"
RISING, FALLING = "<<up>", "<<dn>"
HOLES = {KEY: "key", OTHER: "other", ELEMENT: "element", SERIAL: "serial", RISING: "rising", FALLING: "falling"}
# The name of the data set: a bucket, or the beginning of a Redis key.
NAME = "<<name..>>"
# Where the context of the last read goes. It has no length.
CONTEXT = "<<context>>"


def numeral(number: int) -> str:
    """A key or element as the load generator writes it."""
    return str(1_000_000_000 + number)


@dataclass(frozen=True)
class Form:
    """A request in one protocol."""

    body: bytes
    replies: int = 1
    writes: bool = False


# The forms of one request, by protocol. That of "valkey" is the nearest equivalent.
Operation = dict[str, Form]


def resp(*words: str) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word.encode()) for word in words)


def commands(*lines: str, writes: bool = False) -> Operation:
    """Redis commands that count as one request. `@` is the drawn key, and `@@` a further one."""
    keyed = [line.replace("@@", f"{NAME}:{{{OTHER}}}").replace("@", f"{NAME}:{{{KEY}}}") for line in lines]
    form = Form(b"".join(resp(*line.split()) for line in keyed), len(lines), writes)
    return {"redis": form, "valkey": form}


def writing(*lines: str) -> Operation:
    return commands(*lines, writes=True)


def like(operation: Operation, *lines: str) -> Operation:
    """Adds the commands that Valkey runs for a request that Redis lacks."""
    writes = any(form.writes for form in operation.values())
    return operation | {"valkey": commands(*lines, writes=writes)["valkey"]}


def http(path: str, method: str = "GET", body: str = "", headers: tuple[str, ...] = ()) -> Form:
    if body:
        headers += (f"Content-Length: {len(body)}",)
    head = [f"{method} {path} HTTP/1.1", "Host: 127.0.0.1", *headers]
    return Form(("\r\n".join(head) + "\r\n\r\n" + body).encode(), writes=method != "GET")


def path(bucket_type: str, rest: str) -> str:
    return f"/types/{bucket_type}/buckets/{NAME}/{rest}"


def text(number: int, content: str) -> bytes:
    return field(number, content.encode())


def native(bucket_type: str, key: str, operation: bytes, writes: bool = False) -> Form:
    """A Request of coterie.proto with ten seconds left. The load generator adds its identity."""
    place = "".join(f"{part}\0\1" for part in (bucket_type, NAME, key))
    return Form(b"\x20" + varint(2 * 10**10) + text(6, place) + operation, writes=writes)


def native_frame(kind: int, body: bytes) -> bytes:
    checked = bytes([1, kind, 0, 0]) + body
    return struct.pack(">II", len(body), zlib.crc32(checked)) + checked


# A client that speaks version 4.
NATIVE_HELLO = native_frame(1, field(2, text(1, "bench")) + b"\x20\x04\x28\x04")


def get(bucket_type: str) -> Operation:
    return {
        "native": native(bucket_type, KEY, field(7, b"")),
        "riak": Form(b"\x09" + text(1, NAME) + text(2, KEY) + text(13, bucket_type)),
        "http": http(path(bucket_type, f"keys/{KEY}"), headers=("Accept: multipart/mixed, */*",)),
    }


def put(
    bucket_type: str, value: str, key: str = KEY, if_absent: bool = False, replaces: bool = False, term: str = ""
) -> Operation:
    """`replaces`: with the context of the last read. `term`: of the index `team_int`."""
    pair = text(1, "team_int") + text(2, term)
    ours = field(1, text(1, value) + (field(7, pair) if term else b"")) + if_absent * field(3, b"\x08\x01")
    riak = b"\x0b" + text(1, NAME) + text(2, key) + field(4, text(1, value) + (field(10, pair) if term else b""))
    riak += text(16, bucket_type) + if_absent * b"\x50\x01" + replaces * CONTEXT.encode()
    headers = ("Content-Type: text/plain",) + if_absent * ("If-None-Match: *",)
    headers += replaces * (f"X-Riak-Vclock: {CONTEXT}",) + bool(term) * (f"X-Riak-Index-team_int: {term}",)
    return {
        "native": native(bucket_type, key, CONTEXT.encode() + ours if replaces else field(8, ours), writes=True),
        "riak": Form(riak, writes=True),
        "http": http(path(bucket_type, f"keys/{key}"), "PUT", value, headers),
    }


def delete(bucket_type: str, key: str) -> Operation:
    return {
        "native": native(bucket_type, key, field(9, b""), writes=True),
        "riak": Form(b"\x0d" + text(1, NAME) + text(2, key) + text(13, bucket_type), writes=True),
        "http": http(path(bucket_type, f"keys/{key}"), "DELETE"),
    }


def fetch(bucket_type: str) -> Operation:
    """A read of a replicated type."""
    forms = {"native": get(bucket_type)["native"], "http": http(path(bucket_type, f"datatypes/{KEY}"))}
    return forms | {"riak": Form(b"\x50" + riak_place(bucket_type))}


def update(bucket_type: str, canonical: bytes, as_json: str, riak: bytes = b"") -> Operation:
    """An update of a replicated type, from its operation in each protocol."""
    forms = {
        "native": native(bucket_type, KEY, field(11, field(1, canonical)), writes=True),
        "http": http(path(bucket_type, f"datatypes/{KEY}"), "POST", as_json, ("Content-Type: application/json",)),
    }
    return forms | ({"riak": Form(b"\x52" + riak_place(bucket_type) + field(5, riak), writes=True)} if riak else {})


def riak_place(bucket_type: str) -> bytes:
    return text(1, NAME) + text(2, KEY) + text(3, bucket_type)


def sized(content: bytes) -> bytes:
    return varint(len(content)) + content


INCREMENT = update("counters", b"\x01\x02", "1", riak_types.INCREMENT)


def add(bucket_type: str, elements: list[str]) -> Operation:
    """To a set, a gset or an hll. The elements must ascend."""
    canonical = varint(len(elements)) + b"".join(sized(element.encode()) for element in elements)
    no_removals = b"\0" if bucket_type == "sets" else b""
    riak = field({"sets": 2, "hlls": 4, "gsets": 5}[bucket_type], b"".join(text(1, one) for one in elements))
    return update(bucket_type, canonical + no_removals, json.dumps({"add_all": elements}), riak)


def assign(names: list[str]) -> Operation:
    """To registers of a map. The names must ascend."""
    updates = b"".join(sized(name.encode()) + sized(b"register") + sized(sized(b"v")) for name in names)
    as_json = json.dumps({"update": {f"{name}_register": "v" for name in names}})
    return update("maps", b"\0" + varint(len(names)) + updates, as_json, riak_types.assigning(names))


def contains(element: str) -> Operation:
    """Reads one element of a replicated set. The native client sends the element's hash, which no hole holds."""
    return {"http": http(path("sets", f"datatypes/{KEY}?element={element}"))}


def index_query(least: str, greatest: str = "", most: int = 100) -> Operation:
    """A match, or a page of a range. The native client runs a query itself, as many requests, so it has no form."""
    terms = b"\x18\x01" + text(5, least) + text(6, greatest) if greatest else b"\x18\x00" + text(4, least)
    rest = "/".join(filter(None, ["index/team_int", least, greatest]))
    return {
        "riak": Form(b"\x19" + text(1, NAME) + text(2, "team_int") + terms + b"\x48" + varint(most) + text(12, "lww")),
        "http": http(path("lww", f"{rest}?max_results={most}")),
    }


def named(form: Form, name: str) -> Form:
    return replace(form, body=form.body.replace(NAME.encode(), name.encode()))
