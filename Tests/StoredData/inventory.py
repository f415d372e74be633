"""Finds the formats of docs/internals/formats.md in the bytes of a release's folder, without the help of a binary.

    python3 Tests/StoredData/inventory.py Tests/StoredData/34e66da1

A request for a format does not prove that the format was stored: thresholds, compaction and background work decide.
Only the newest record of each key counts. The byte layouts stand in the files that formats.md links.
"""

import base64
import json
import struct
import sys
import zlib
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PUT, REMOVE, METADATA_PUT, METADATA_REMOVE, MARK = range(1, 6)
SUB_KEYS, INDEX_ENTRIES = 0x80, 0x40
TTL_MARK = bytes.fromhex("fe54544c9c1d7301")
RETIREMENT_MARK = 1 << 29
# What the unapplied batches write. No other record may hold these bytes.
UNAPPLIED = "only-in-a-batch"


class Cursor:
    def __init__(self, data: bytes) -> None:
        self.data, self.place = data, 0

    def __bool__(self) -> bool:
        return self.place < len(self.data)

    def take(self, count: int) -> bytes:
        self.place += count
        return self.data[self.place - count : self.place]

    def varint(self) -> int:
        byte = self.take(1)[0]
        return byte if byte < 0x80 else byte & 0x7F | self.varint() << 7

    def identities(self) -> list[tuple[int, bytes, int]]:
        """Member, nonce and sub-identity of each entry of a version vector."""
        return [(self.varint(), self.take(8), self.varint(), self.varint())[:3] for _ in range(self.varint())]


@dataclass
class Record:
    position: tuple[int, int]
    kind: int
    n: int
    partition: int
    key: bytes
    note: bytes
    value: bytes


def records(segment: Path) -> Iterator[Record]:
    """Up to the first bytes that are no record of this segment."""
    data, number, offset = segment.read_bytes(), int(segment.stem), 32
    while offset + 20 <= len(data):
        checksum, kind, n, partition, key, note, value = struct.unpack_from("<IBBHHHI", data, offset)
        seed = (number * 0x9E3779B1 ^ offset * 0x85EBCA6B ^ 0x436F7465) & 0xFFFFFFFF
        if zlib.crc32(data[offset + 4 : offset + 20 + key], seed) != checksum:
            return
        lengths = (key, note, 0 if kind & 7 == MARK else value)
        body = Cursor(data[offset + 20 : offset + 20 + sum(lengths)])
        yield Record((number, offset), kind & 7, n, partition, *map(body.take, lengths))
        offset += 20 + sum(lengths)


def log(directory: Path) -> list[Record]:
    return [record for segment in sorted(directory.glob("*.log")) for record in records(segment)]


def newest(all_records: list[Record]) -> list[Record]:
    by_key = {(r.kind >= METADATA_PUT, r.n, r.partition, r.key): r for r in all_records if r.kind != MARK}
    return [record for record in by_key.values() if record.kind in (PUT, METADATA_PUT)]


def is_reused(segment: Path) -> bool:
    first = next(records(segment), None)
    return first is not None and first.kind == MARK and len(first.key) == 16


def all_fields(message: bytes) -> Iterator[tuple[int, Any]]:
    """Of a protobuf message."""
    cursor = Cursor(message)
    while cursor:
        number, wire_type = divmod(cursor.varint(), 8)
        if wire_type == 0:
            yield number, cursor.varint()
        else:
            yield number, cursor.take(cursor.varint() if wire_type == 2 else {1: 8, 5: 4}[wire_type])


def fields(message: bytes) -> dict[int, Any]:
    return dict(all_fields(message))


def unapplied_batches(directory: Path) -> set[bytes]:
    """The names of the acceptor records whose unapplied batch writes UNAPPLIED."""
    acceptors = [r for r in newest(log(directory)) if r.kind == METADATA_PUT and r.key.startswith(b"acceptor/")]
    return {record.key for record in acceptors if UNAPPLIED.encode() in fields(record.value).get(3, b"")}


def context_identities(context: str) -> list[tuple[int, bytes, int]]:
    return Cursor(base64.b64decode(context)[1:]).identities()


def formats_of_object(key: bytes, value: bytes) -> Iterator[str]:
    bucket_type, bucket = key.split(b"\0\1")[:2]
    cursor = Cursor(value)
    yield f"object {cursor.varint()}"
    if any(sub & RETIREMENT_MARK for _, _, sub in cursor.identities()):
        yield "mark of a retired identity"
    lengths = [(cursor.varint(), cursor.varint(), cursor.varint())[2] for _ in range(cursor.varint())]
    if not lengths:
        yield "tombstone"
    for payload in map(cursor.take, lengths):
        if payload.startswith(TTL_MARK):
            yield "mark of a TTL"
        elif bucket == b"\xffcoterie-reserved":
            yield f"ledger {payload[0]}"
        elif bucket == b"\xffcoterie-access":
            yield f"users {json.loads(fields(payload[1:])[1])['format']}"
        elif bucket == b"\xffcoterie-pages":
            yield (
                "root page of a Redis collection" if key.endswith(b"0" * 10 + b"\0\1") else "page of a Redis collection"
            )
        elif bucket_type == b"redis":
            yield f"Redis entry of kind {payload[1]}"
            yield "script" if b"script" in bucket else f"key in {bucket.decode()}"
            if payload[1] == 18:
                yield f"Redis family {payload[2]} in pages"
        elif bucket_type in (b"default", b"lww"):
            yield from (f"value {payload[0]} with field {number}" for number in fields(payload[1:]))
        else:
            yield f"payload in {bucket_type.decode()}"


def formats_of_metadata(name: bytes, value: bytes) -> Iterator[str]:
    yield f"metadata {name.split(b'/')[0].decode()}"
    if name.startswith(b"acceptor/"):
        if 4 in fields(value):
            yield "applied batch"
        for write in (fields(field) for number, field in all_fields(fields(value).get(3, b"")) if number == 8):
            found = formats_of_object(write[1], write[3]) if 3 in write else ["events"]
            yield from (f"{name} in an unapplied batch" for name in found)
    if name == b"layout":
        yield f"layout {fields(value)[1]}"
        if fields(value).get(15):
            yield "placement by slot"
        if b"coterie-dropped-bucket-type" in value:
            yield "dropped bucket type"
        if b"coterie-dropped-redis-type" in value:
            yield "dropped Redis type"


def formats_of_node(directory: Path) -> Iterator[str]:
    segments = sorted(directory.glob("*.log"))
    for segment in segments:
        yield f"segment {struct.unpack_from('<H', segment.read_bytes(), 8)[0]}"
        if is_reused(segment):
            yield "reused last segment" if segment == segments[-1] else "reused segment"
    checkpoint = [0, 0]
    if (directory / "index.checkpoint").exists():
        version, _, *checkpoint = struct.unpack_from("<HHII", (directory / "index.checkpoint").read_bytes(), 8)
        yield f"checkpoint {version}"
    if (directory / "users.json").exists():
        yield f"users.json {json.loads((directory / 'users.json').read_text())['format']}"
    if (directory / "ports.json").exists():
        yield "ports.json"
    all_records = log(directory)
    # An annotation counts also when its record was overwritten: a replay reads it.
    yield from (f"annotation of kind {kind}" for r in all_records if r.note for kind in note_kinds(r.note))
    replayed = [r for r in all_records if r.note and r.position >= tuple(checkpoint)]
    yield from (f"replayed annotation {kind}" for r in replayed for kind in note_kinds(r.note))
    live = newest(all_records)
    heads = {r.key for r in live if r.kind == PUT and 0 < r.n < INDEX_ENTRIES and r.value.startswith(b"\xfe")}
    for record in live:
        side = "under a checkpoint" if record.position < tuple(checkpoint) else "after a checkpoint"
        if record.kind == METADATA_PUT:
            yield from formats_of_metadata(record.key, record.value)
        elif record.n == 0:
            yield f"hint {record.value[0]}"
        elif record.n & SUB_KEYS:
            yield f"page of a set or map {side}" if record.key[:-4] in heads else f"patch {record.value[0]} {side}"
        elif record.n & INDEX_ENTRIES:
            yield "index entry by key" if record.key[0] == 1 else "index entry by term"
        elif record.key in heads:
            yield f"head of pages in {record.key.split(bytes(1))[0].decode()}"
        elif record.key != b"\xff":
            yield from formats_of_object(record.key, record.value)


def note_kinds(note: bytes) -> list[int]:
    return [5, note[9]] if note[0] == 5 else [note[0]]


def formats_of_batches(directories: list[Path]) -> Iterator[str]:
    """A batch counts if a majority has accepted it, and no owner has applied it."""
    if not any(UNAPPLIED.encode() in r.value for directory in directories for r in log(directory) if r.kind == PUT):
        owners = Counter(name for directory in directories for name in unapplied_batches(directory))
        yield from ("chosen batch that no owner has applied" for count in owners.values() if count >= 2)


def formats_of_backup(directory: Path) -> Iterator[str]:
    manifest = json.loads((directory / "manifest.json").read_text())["manifest"]
    kind = "incremental backup" if "base" in manifest else "full backup"
    yield f"{kind} {manifest['format']}"
    for file in directory.glob("*.records"):
        blocks = Cursor(file.read_bytes())
        while blocks:
            length, stored = struct.unpack(">II", blocks.take(8))
            block = Cursor(blocks.take(stored) if length == stored else zlib.decompress(blocks.take(stored)))
            while block:
                key, value = block.take(block.varint()), block.take(block.varint())
                content = {b"": "deleted key", b"\0": "collection"}.get(value[:1], "object")
                yield f"{'users' if b'coterie-access' in key else content} in the {kind}"


def formats_of_checks(checks: dict) -> Iterator[str]:
    """What clients hold."""
    yield f"cursor {base64.urlsafe_b64decode(checks['feed']['cursor'][:4])[0]}"
    for check in checks["reads"] + checks["writes"]:
        if "continuation=" in check.get("path", ""):
            yield "position in an index"
        if context := check.get("send", {}).get("X-Riak-Vclock"):
            yield f"context {base64.b64decode(context)[0]}"


def formats(folder: Path) -> Counter[str]:
    directories = sorted(folder.glob("*/data"))
    found = Counter(formats_of_batches(directories))
    found.update(name for directory in directories for name in formats_of_node(directory))
    found.update(name for directory in folder.glob("backups/*") for name in formats_of_backup(directory))
    checks = json.loads((folder / "checks.json").read_text())
    found.update(formats_of_checks(checks) if "feed" in checks else [])
    return found


if __name__ == "__main__":
    for name, count in sorted(formats(Path(sys.argv[1])).items()):
        print(f"{count:6}  {name}")
