"""A client of Redis' protocol that gives one command at a time."""

import socket


class Client:
    def __init__(self, port, timeout=30):
        with socket.create_connection(("127.0.0.1", port), timeout=timeout) as connection:
            self.file = connection.makefile("rwb")

    def __call__(self, *words):
        """Raises OSError where the command is refused, or its node goes away or hangs."""
        self.send(*words)
        return self.read()

    def send(self, *words: object) -> None:
        parts = [str(word).encode() for word in words]
        self.file.write(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
        self.file.flush()

    def read(self):
        line = self.file.readline()[:-2]
        kind, rest = line[:1], line[1:].decode()
        if not kind:
            raise ConnectionResetError("closed")
        if kind == b"-":
            raise OSError(rest)
        if kind == b"$":
            return None if rest == "-1" else self.file.read(int(rest) + 2)[:-2].decode()
        if kind == b"*":
            return [self.read() for _ in range(int(rest))]
        return int(rest) if kind == b":" else rest
