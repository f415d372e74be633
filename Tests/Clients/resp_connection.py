"""A connection that speaks RESP2 or RESP3, and keeps the type of every reply."""

import socket
from collections.abc import Sequence
from typing import Any, NamedTuple


class Reply(NamedTuple):
    """`kind` is the protocol's first byte. `value` is bytes, a list of replies, or None for RESP2's nulls."""

    kind: str
    value: Any

    def leaves(self) -> list[bytes]:
        if isinstance(self.value, list):
            return [leaf for part in self.value for leaf in part.leaves()]
        return [] if self.value is None or self.kind == "_" else [self.value]

    def plain(self) -> Any:
        """As numbers, texts and lists. An error is raised."""
        if self.kind == "-":
            raise OSError(self.value.decode())
        if isinstance(self.value, list):
            return [part.plain() for part in self.value]
        return self.value if self.value is None else int(self.value) if self.kind == ":" else self.value.decode()

    def __repr__(self) -> str:
        return f"{self.kind}{self.value!r}"


class Connection:
    def __init__(self, port: int, protocol: int = 2, database: int = 0) -> None:
        with socket.create_connection(("127.0.0.1", port), timeout=30) as connection:
            self.file = connection.makefile("rwb")
        for words in (["HELLO", str(protocol)], ["SELECT", str(database)]):
            reply = self.ask(words)
            if reply.kind == "-":
                raise ConnectionError(f"{words} on port {port}: {reply}")

    def __call__(self, *words: object) -> Any:
        return self.ask([str(word) for word in words]).plain()

    def ask(self, words: Sequence[str | bytes]) -> Reply:
        parts = [word.encode("latin-1") if isinstance(word, str) else word for word in words]
        self.file.write(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
        self.file.flush()
        return self.read()

    def read(self) -> Reply:
        line = self.file.readline()
        if not line:
            raise ConnectionResetError("the server has closed the connection")
        kind, rest = chr(line[0]), line[1:-2]
        if kind not in "$=*~%":
            return Reply(kind, rest)
        if rest == b"-1":
            return Reply(kind, None)
        if kind in "$=":
            return Reply(kind, self.file.read(int(rest) + 2)[:-2])
        return Reply(kind, [self.read() for _ in range(int(rest) * (2 if kind == "%" else 1))])
