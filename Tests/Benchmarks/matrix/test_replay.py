"""The load generator counts good replies of each protocol, however they are cut, and never a failure."""

import contextlib
import socket
import threading
import time
import unittest

from riak_types import field

from .operations import Form, native_frame
from .replay import LoadFailed, replay, template
from .servers import Servers

REQUESTS = 2
NO_CONTENT = b"HTTP/1.1 204 No Content\r\n\r\n"
# For each protocol: good replies, and bad ones.
REPLIES = {
    "resp": (
        [b"+OK\r\n", b"*2\r\n$4\r\n-\r\n-\r\n*1\r\n:-1\r\n"],
        [b"-ERR no\r\n", b"$-1\r\n", b"*-1\r\n", b"*0\r\n", b"*2\r\n:1\r\n-ERR no\r\n"],
    ),
    "http": (
        [NO_CONTENT, b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\na\r\n0123456789\r\n0\r\n\r\n"],
        [
            b"HTTP/1.1 503 No\r\nContent-Length: 2\r\n\r\nno",
            b'HTTP/1.1 200 OK\r\ncontent-length: 11\r\n\r\n{"keys":[]}',
        ],
    ),
    "riak": (
        [b"\0\0\0\1\x0c", b"\0\0\0\3\x0a\x0a\0"],
        [b"\0\0\0\1\0", b"\0\0\0\1\x0a", b"\0\0\0\1\x1a", b"\0\0\0\3\x51\x10\1"],
    ),
    "native": (
        [native_frame(3, b"") + native_frame(17, field(4, b"")), native_frame(17, field(3, b"\1\0\1"))],
        [native_frame(17, field(5, b"\x08\x15")), native_frame(17, field(3, b"\1\0\0")), native_frame(2, b"")],
    ),
}


def answer(listener: socket.socket, reply: bytes) -> None:
    """In two pieces, which the client mostly receives apart."""
    with listener.accept()[0] as connection, contextlib.suppress(ConnectionError):
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while connection.recv(1_000):
            connection.sendall(reply[:-3])
            time.sleep(0.002)
            connection.sendall(reply[-3:])


def requests_sent(wire: str, reply: bytes) -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=answer, args=(listener, reply), daemon=True).start()
        plan = {"wire": wire, "templates": [template(Form(b"?"))], "keys": REQUESTS, "elements": 1, "firstSerial": 0}
        plan |= {"nodes": [{"port": listener.getsockname()[1]}], "connections": 1, "pipeline": 1, "listeners": []}
        return replay(plan | {"greeting": b"", "greetingReplies": 0, "sharesKey": False}, Servers([], []))[1]


class ReplayTests(unittest.TestCase):
    def test_good_replies_count(self) -> None:
        for wire, (good, _) in REPLIES.items():
            for reply in good:
                with self.subTest(wire=wire, reply=reply):
                    self.assertEqual(requests_sent(wire, reply), REQUESTS)

    def test_an_error_or_a_miss_fails_the_load(self) -> None:
        for wire, (_, bad) in REPLIES.items():
            for reply in bad:
                with self.subTest(wire=wire, reply=reply), self.assertRaisesRegex(LoadFailed, "the server answered"):
                    requests_sent(wire, reply)
