"""Requests about Riak's types (riak.proto), and a client that makes them."""

import socket
import struct
import time
from contextlib import contextmanager


@contextmanager
def riak_door(target):
    """Gives a function that makes requests in one pipeline, and tells how many ms they took."""
    # Riak's door is 2100 ports above that for Redis' clients.
    with socket.create_connection(("127.0.0.1", target.ports[0] + 2_100)) as client, client.makefile("rb") as answers:

        def ask(*requests):
            asked = time.monotonic()
            client.sendall(b"".join(struct.pack(">I", len(request)) + request for request in requests))
            for request in requests:
                answer = answers.read(*struct.unpack(">I", answers.read(4)))
                if answer[0] != request[0] + 1:
                    raise SystemExit(f"Riak's door answered {answer}")
            return 1_000 * (time.monotonic() - asked)

        yield ask


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def field(number, content):
    """Of a protocol buffer."""
    return varint(number << 3 | 2) + varint(len(content)) + content


def request(bucket_type, key, operation=None):
    """DtUpdateReq; without an operation DtFetchReq."""
    place = field(1, b"bench") + field(2, key.encode()) + field(3, bucket_type.encode())
    return b"\x52" + place + field(5, operation) if operation else b"\x50" + place


# A CounterOp. What follows it are DtOps.
ONE_MORE = b"\x08\x02"
INCREMENT = field(1, ONE_MORE)


def adding(elements):
    return field(2, b"".join(field(1, element.encode()) for element in elements))


def counting(names):
    return of_fields(names, 1, field(2, ONE_MORE))


def assigning(names):
    return of_fields(names, 3, field(4, b"v"))


def of_fields(names, field_type, update):
    return field(3, b"".join(field(2, field(1, field(1, name.encode()) + b"\x10" + varint(field_type)) + update) for name in names))
