"""Sends the same seeded random commands to a Coterie cluster and to a redis-server of its own, and compares replies.

    redis_differential.py --ports 6101,6102,6103 [--seed 1] [--count 3000]

Each command goes through a random node, in RESP2 or RESP3. There are three rounds: database 1, database 0 with one
{tag}, and database 0 without. Each ends with a comparison of all keys, and deletes them. Both databases must be empty.

Replies must be equal byte for byte, but for what Redis leaves open:

1. The order of a set's members and a hash's fields (`normal`).
2. Random draws. They must have Redis' shape and come from the collection. Redis then removes what SPOP took (`draw`).
3. The pages of a scan. Whole scans must find the same (`scan`).
4. TTLs in flight may differ by `SLACK` (`agree`).
5. A HyperLogLog's bytes, its estimate within 5 %, and so whether PFADD has changed it (`agree`, `content`).
6. Ranges by name where scores differ. These are not sent (`is_defined`).
7. On database 0, CROSSSLOT for a transaction or an atomic command whose keys have several slots (`is_across_slots`).
8. -2^63 in BITFIELD with SAT and as LPOS' RANK, where Redis 7.0 overflows. It is not sent (`overflows`).

And for the differences that docs/clients/redis.md states:

9. INCRBYFLOAT adds decimals and not long doubles. It is sent only where both are exact (`is_defined`).
10. A score of -0 is 0 (`normal`).
11. The error for too long a string names another setting (`normal`).
"""

import argparse
import binascii
import contextlib
import random
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from random_commands import Commands
from resp_connection import Connection, Reply

SLACK = {"TTL": 30, "EXPIRETIME": 30, "PTTL": 30_000, "PEXPIRETIME": 30_000}
UNORDERED = {"SMEMBERS", "SUNION", "SINTER", "SDIFF", "HKEYS", "HVALS", "KEYS"}
DRAWS = {"SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER"}
SCANS = {"SSCAN", "HSCAN", "ZSCAN"}
FRACTIONS = {"INCRBYFLOAT", "HINCRBYFLOAT"}
ATOMIC = re.compile("RENAME(NX)?|MSETNX|SMOVE|B?(LMOVE|RPOPLPUSH|[LZ]MPOP)|B[LR]POP|BZPOPM..")
READERS = {
    b"string": ["GET"],
    b"hash": ["HGETALL"],
    b"set": ["SMEMBERS"],
    b"list": ["LRANGE", "0", "-1"],
    b"zset": ["ZRANGE", "0", "-1", "WITHSCORES"],
}


class Difference(Exception):
    pass


def expect(is_same: bool, words: object, ours: object, theirs: object) -> None:
    if not is_same:
        raise Difference(f"{words!r:.600}\n  Coterie: {ours!r:.600}\n  Redis:   {theirs!r:.600}")


def pairs(items: list) -> list[tuple]:
    return list(zip(items[::2], items[1::2], strict=True))


def normal(name: str, reply: Reply) -> Reply:
    if reply.kind == "-":
        return Reply("-", re.sub(rb"(maximum allowed size) \(.*", rb"\1", reply.value))
    if not isinstance(reply.value, list):
        return Reply(reply.kind, b"0") if name.lstrip("B").startswith("Z") and reply.value == b"-0" else reply
    parts = [normal(name, part) for part in reply.value]
    if name == "HGETALL":
        parts = [part for pair in sorted(pairs(parts)) for part in pair]
    return Reply(reply.kind, sorted(parts) if name in UNORDERED else parts)


def agree(name: str, ours: Reply, theirs: Reply) -> bool:
    if ours.kind == theirs.kind == ":" and min(int(ours.value), int(theirs.value)) >= 0:
        slack = {"PFADD": 1, "PFCOUNT": 1 + int(theirs.value) // 20, **SLACK}.get(name, 0)
        return abs(int(ours.value) - int(theirs.value)) <= slack
    return normal(name, ours) == normal(name, theirs)


def shape(reply: Reply) -> object:
    if isinstance(reply.value, list):
        return reply.kind, [shape(part) for part in reply.value]
    return reply if reply.kind == "-" else (reply.kind, reply.value is None)


def is_by_name(words: list[str]) -> bool:
    return "LEX" in words[0] or "BYLEX" in words


def overflows(words: list[str]) -> bool:
    negates = words[0] == "BITFIELD" and "SAT" in words or words[0] == "LPOS" and "RANK" in words
    return negates and str(-(2**63)) in words


def is_exact(text: bytes) -> bool:
    """Whether it is a small binary fraction, or no finite number at all."""
    try:
        number = float(text)
    except ValueError:
        return True
    return text in (b"inf", b"nan") or (abs(number) < 1e12 and (number * 1024).is_integer())


class Round:
    def __init__(self, ports: list[int], redis_port: int, database: int, prefix: str, seed: int) -> None:
        self.chance = random.Random(f"{seed} {database} {prefix}")
        self.commands = Commands(self.chance, prefix, database)
        self.database = database
        redis = {protocol: Connection(redis_port, protocol, database) for protocol in (2, 3)}
        self.routes = [(Connection(port, protocol, database), redis[protocol]) for port in ports for protocol in redis]
        self.ours, self.theirs = self.routes[0]

    def run(self, count: int) -> None:
        if self.ours.ask(["KEYS", "*"]).value:
            sys.exit(f"database {self.database} is not empty")
        for _ in range(count):
            self.ours, self.theirs = self.chance.choice(self.routes)
            if self.chance.random() < 0.05:
                self.transaction()
            else:
                self.single(self.commands.command(may_wait=True))
        for key in self.compare(["KEYS", "*"]).leaves():
            self.compare(["PEXPIRETIME", key])
            self.compare(self.content(key))
            self.compare(["DEL", key])

    def compare(self, words: list) -> Reply:
        ours, theirs = self.ours.ask(words), self.theirs.ask(words)
        expect(agree(words[0], ours, theirs), words, ours, theirs)
        return theirs

    def content(self, key: bytes) -> list:
        name, *rest = READERS[self.compare(["TYPE", key]).value]
        return ["PFCOUNT" if b"sketch" in key else name, key, *rest]

    def single(self, words: list[str]) -> None:
        if not self.is_defined(words):
            return
        if words[0] in DRAWS:
            return self.draw(words)
        if words[0] in SCANS:
            ours, theirs = self.scan(self.ours, words), self.scan(self.theirs, words)
            return expect(ours == theirs, words, ours, theirs)
        ours = self.ours.ask(words)
        if not (ATOMIC.fullmatch(words[0]) and self.is_across_slots([words], [ours])):
            theirs = self.theirs.ask(words)
            expect(agree(words[0], ours, theirs), words, ours, theirs)

    def transaction(self) -> None:
        """Without the commands that need a look at Redis first, or another command afterwards."""
        block = [self.commands.command(may_wait=False) for _ in range(self.chance.randint(0, 6))]
        block = [words for words in block if words[0] not in DRAWS | SCANS | FRACTIONS]
        block = [words for words in block if not is_by_name(words) and not overflows(words)]
        sent = [["MULTI"], *block, ["DISCARD" if self.chance.random() < 0.1 else "EXEC"]]
        ours = [self.ours.ask(words) for words in sent]
        if self.is_across_slots(block, ours):
            return
        theirs = [self.theirs.ask(words) for words in sent]
        if ours[-1].kind == theirs[-1].kind == "*" and len(ours[-1].value) == len(block):
            for words, our, their in zip(block, ours.pop().value, theirs.pop().value, strict=True):
                expect(agree(words[0], our, their), (words, "within", block), our, their)
        expect(ours == theirs, sent, ours, theirs)

    def is_across_slots(self, block: list[list[str]], replies: list[Reply]) -> bool:
        """Whether Coterie has answered CROSSSLOT, and was right to."""
        if self.database != 0 or not any(each.kind == "-" and each.value.startswith(b"CROSSSLOT") for each in replies):
            return False
        found = [self.theirs.ask(["COMMAND", "GETKEYS", *words]) for words in block]
        tags = [re.sub(rb"^[^{]*\{([^}]+)\}.*", rb"\1", key) for keys in found for key in keys.leaves()]
        # Redis names no keys of some malformed commands.
        return any(keys.kind == "-" for keys in found) or len({binascii.crc_hqx(tag, 0) % 16384 for tag in tags}) > 1

    def is_defined(self, words: list[str]) -> bool:
        if is_by_name(words):
            key = words[2 if words[0] == "ZRANGESTORE" else 1]
            ends = [self.theirs.ask(["ZRANGE", key, rank, rank, "WITHSCORES"]).leaves()[1:] for rank in ("0", "-1")]
            return ends[0] == ends[1]
        if words[0] in FRACTIONS:
            stored = self.theirs.ask(["GET" if words[0] == "INCRBYFLOAT" else "HGET", *words[1:-1]])
            return all(is_exact(text) for text in [*stored.leaves(), words[-1].encode("latin-1")])
        return not overflows(words)

    def draw(self, words: list[str]) -> None:
        name, key = words[:2]
        reader, *rest = READERS[{"S": b"set", "H": b"hash", "Z": b"zset"}[name[0]]]
        elements = normal(reader, self.theirs.ask([reader, key, *rest])).leaves()
        ours = self.ours.ask(words)
        drawn: list = normal(name, ours).leaves()
        if name == "SPOP" and ours.kind != "-" and drawn:
            wanted = min(len(elements), int(words[2]) if len(words) > 2 else 1)
            removed = self.theirs.ask(["SREM", key, *drawn])
            return expect(len(drawn) == wanted and removed == Reply(":", b"%d" % wanted), words, ours, removed)
        theirs = self.theirs.ask(words)
        expect(shape(ours) == shape(theirs), words, ours, theirs)
        if ours.kind == "-":
            return
        if len(words) > 3:
            drawn, elements = pairs(drawn), pairs(elements)
        elif name[0] != "S":
            elements = elements[::2]
        may_repeat = len(words) > 2 and int(words[2]) < 0
        expect(set(drawn) <= set(elements) and (may_repeat or len(set(drawn)) == len(drawn)), words, ours, elements)

    def scan(self, server: Connection, words: list[str]) -> object:
        """The first reply if it is an error, and else all that a scan from the beginning finds."""
        reply = server.ask(words)
        if reply.kind == "-":
            return reply
        cursor, found = b"0", []
        while True:
            cursor, *page = server.ask([*words[:2], cursor, *words[3:]]).leaves()
            found += page
            if cursor == b"0":
                break
        if words[0] == "ZSCAN":
            # Redis prints a score here as its encoding happens to hold it.
            return sorted({(member, float(score)) for member, score in pairs(found)})
        return sorted(set(pairs(found) if words[0] == "HSCAN" else found))


@contextlib.contextmanager
def redis_server() -> Iterator[int]:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory() as folder:
        # At the default rate a blocking command's timeout takes a tenth of a second.
        options = ["--bind", "127.0.0.1", "--port", str(port), "--dir", folder, "--save", "", "--hz", "500"]
        with subprocess.Popen(["redis-server", *options], stdout=subprocess.DEVNULL) as server:
            try:
                for _ in range(200):
                    with contextlib.suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port)):
                        break
                    time.sleep(0.05)
                yield port
            finally:
                server.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ports", required=True, help="the RESP ports of the nodes, with commas between them")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=3000, help="commands and transactions of all rounds together")
    options = parser.parse_args()
    ports = [int(port) for port in options.ports.split(",")]
    with redis_server() as redis_port:
        for database, prefix in [(1, "k:"), (0, "{tag}:"), (0, "k:")]:
            where = f"seed {options.seed}, database {database}, keys {prefix}*"
            try:
                Round(ports, redis_port, database, prefix, options.seed).run(options.count // 3)
            except Difference as difference:
                sys.exit(f"{where}: the replies differ\n{difference}")
            print(f"{where}: {options.count // 3} commands and all keys agree")


if __name__ == "__main__":
    main()
