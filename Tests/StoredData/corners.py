"""Writes, with a released binary, the formats that the cluster of generate.py cannot hold. README.md says why.

    python3 Tests/StoredData/corners.py PATH/TO/coterie Tests/StoredData/RELEASE

The results are the folders RELEASE-young and RELEASE-indexing, which StoredDataCornerTests opens.
Nodes end only by SIGKILL, because a checkpoint would spare a later build the reading of the annotations.
"""

import argparse
import base64
import filecmp
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import zlib
from collections.abc import Callable, Iterator
from contextlib import closing
from itertools import count
from pathlib import Path
from typing import Any

import basics
import inventory
from answers import Check, Reader
from basics import BASE_PORT, HTTP_PORT, RESP_PORT, RIAK_PORT, TEXT, http, redis
from generate import as_json, directory
from nodes import require, run, serve

# A node takes no ports if another member is on its host.
HOST, JOINER_HOST = "127.110.157.116", "127.110.157.117"
BEFORE_INDEXES = Path(__file__).resolve().with_name("6e9d7128")
QUICK = "--replication-round-interval 20ms --replication-exchange-interval 100ms"
# An owner pulls an event at the second exchange that finds it lacking. The pause leaves time to write and to reclaim.
SLOW = "--replication-round-interval 20ms --replication-exchange-interval 5s"

# As inventory.py names them.
REQUIRED = {
    "young": {"hint 1", "ports.json", "dropped Redis type", "replayed annotation 2", "replayed annotation 4"},
    "indexing": {"metadata nonce", "metadata indexing"},
}


class Cluster:
    """The nodes in the current directory."""

    def __init__(self, binary: Path) -> None:
        self.binary = binary
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, node: str, words: str) -> None:
        directory(node).mkdir(parents=True, exist_ok=True)
        with open(f"{node}/log", "a") as log:
            self.processes[node] = subprocess.Popen([self.binary, *words.split()], stdout=log, stderr=log)

    def start_founder(self, node: str, flags: str) -> None:
        offset = int(node[1:]) - 1
        self.start(node, f"{serve(node)} {flags} --resp-port {RESP_PORT + offset} --riak-port {RIAK_PORT + offset}")

    def command(self, words: str) -> str:
        ran = run(self.binary, f"{words} --data .")
        if ran.returncode:
            sys.exit(f"FAILED: {words}: {ran.stderr}")
        return ran.stdout

    def kill(self, *nodes: str) -> None:
        for process in map(self.processes.pop, nodes):
            process.kill()
            process.wait()

    def close(self) -> None:
        self.kill(*self.processes)


def await_answer(check: Check, claim: str, host: str = HOST) -> None:
    require(lambda: Reader(host, HTTP_PORT, RESP_PORT).mismatch(check), claim, 30)


def await_owners(owners: int) -> None:
    await_answer({"path": f"/buckets/b/keys/absent?r={owners}&pr={owners}", "status": 404}, f"{owners} owners answer")


def await_format(node: str, name: str) -> None:
    require(lambda: name not in set(inventory.formats_of_node(directory(node))), f"{node} has stored: {name}", 30)


def places(cluster: Cluster, bucket: str, name: str) -> Iterator[tuple[str, int, str]]:
    """Keys that begin with the name, each with its partition and its first owner."""
    for number in count():
        ring = json.loads(cluster.command(f"ring {bucket} {name}{number} --json"))
        yield f"{name}{number}", ring["partition"], ring["primaries"][0]["name"]


def write_without_n3(cluster: Cluster, path: str, owners: int) -> dict[str, str]:
    """n3 misses a write and returns. Returns the write's context: a read would bring the write to n3."""
    cluster.kill("n3")
    written = http("PUT", f"{path}?w={owners - 1}&dw={owners - 1}&returnbody=true", "missed", TEXT)
    cluster.start_founder("n3", SLOW)
    await_owners(owners)
    return {"X-Riak-Vclock": written.headers["X-Riak-Vclock"]}


def absent_after(path: str, floor: str) -> Check:
    """One owner may answer 404 only if its clock has every event up to the floor."""
    return {"path": f"{path}?r=1", "send": {"X-Coterie-Min-Context": floor}, "status": 404}


def siphash(data: bytes, key: int) -> int:
    """SipHash-2-4 under a key whose second half is 0."""
    mask = 2**64 - 1
    v = [key ^ 0x736F6D6570736575, 0x646F72616E646F6D, key ^ 0x6C7967656E657261, 0x7465646279746573]

    def mix(rounds: int) -> None:
        for a, b, bits in [(0, 1, 13), (2, 3, 16), (0, 3, 21), (2, 1, 17)] * rounds:
            v[a] = (v[a] + v[b]) & mask
            v[b] = (v[b] << bits | v[b] >> 64 - bits) & mask ^ v[a]
            if b == 1:
                v[a] = (v[a] << 32 | v[a] >> 32) & mask

    for (word,) in struct.iter_unpack("<Q", data + bytes(7 - len(data) % 8) + bytes([len(data) % 256])):
        v[3] ^= word
        mix(2)
        v[0] ^= word
    v[2] ^= 0xFF
    mix(4)
    return v[0] ^ v[1] ^ v[2] ^ v[3]


def for_key(context: str, key: str) -> str:
    """The same context with the tag of another key of the bucket b (CausalContext.swift)."""
    tag = siphash(f"default\0\1b\0\1{key}\0\1".encode(), int.from_bytes(b"key tag ", "big"))
    content = base64.urlsafe_b64decode(context + "==")[:-12] + struct.pack(">Q", tag)
    return base64.urlsafe_b64encode(content + struct.pack(">I", zlib.crc32(content))).decode().rstrip("=")


def annotate_gone_key(cluster: Cluster) -> tuple[Check, int]:
    """Kind 4: n3 hears of a write after it has reclaimed the key's tombstone. Also returns the partition."""
    key, partition, _ = next(places(cluster, "b", "gone"))
    path = f"/buckets/b/keys/{key}"
    deleted = http("DELETE", f"{path}?w=all", None, write_without_n3(cluster, path, owners=3))
    await_format("n3", "replayed annotation 4")
    return absent_after(path, deleted.headers["X-Coterie-Min-Context"]), partition


def annotate_overwritten_key(cluster: Cluster, not_in: int) -> Check:
    """Kind 2: n3 hears of a write after the one that has replaced it. The dead n2 lacks both."""
    key, partition, _ = next(place for place in places(cluster, "b", "overwritten") if place[1] != not_in)
    neighbour = next(place[0] for place in places(cluster, "b", "absent") if place[1] == partition)
    path = f"/buckets/b/keys/{key}"
    written = http("PUT", f"{path}?w=2", "seen", TEXT | write_without_n3(cluster, path, owners=2))
    await_format("n3", "replayed annotation 2")
    # The key itself would meet the floor by its object, without the clock.
    return absent_after(f"/buckets/b/keys/{neighbour}", for_key(written.headers["X-Coterie-Min-Context"], neighbour))


def hint_for_n2(cluster: Cluster) -> Check:
    """Under the first layout a hint names no epoch. This one is the only copy of its value."""
    key = next(place[0] for place in places(cluster, "--type n1 b", "hinted") if place[2] == "n2")
    path = f"/types/n1/buckets/b/keys/{key}"
    http("PUT", path, "only in a hint", TEXT)
    return {"path": f"{path}?pr=1", "status": 200, "text": "only in a hint"}


def join_n4(cluster: Cluster) -> None:
    peer, address = f"{JOINER_HOST}:{BASE_PORT + 1}", f"{JOINER_HOST}:{HTTP_PORT}"
    cluster.start("n4", f"serve --node n4 --data n4/data --join {HOST}:{BASE_PORT + 1} --peer {peer} --http {address}")
    require(lambda: "n4" not in run(cluster.binary, "cluster plan --data .").stdout, "n4 is staged", 30)
    cluster.command("cluster commit")
    await_answer({"path": "/buckets/b/keys/absent", "status": 404}, "n4 serves", JOINER_HOST)
    with open("cluster.yaml", "a") as file:
        file.write(f'joined:\n  - {{name: n4, peer: "{peer}", http: "{address}"}}\n')


def write_young(cluster: Cluster) -> dict[str, Any]:
    basics.HOST = HOST
    # Beside such weights n4 gets no slot, so n3 keeps the partitions of its annotations.
    members = "".join(
        f"    - {{name: n{n}, number: {n}, weight: 100, "
        f'peer: "{HOST}:{BASE_PORT + n}", http: "{HOST}:{HTTP_PORT + n - 1}"}}\n'
        for n in (1, 2, 3)
    )
    Path("cluster.yaml").write_text(
        f"cluster:\n  name: young\n  partitions: 4\n  replicas: 3\n  nodes:\n{members}storage:\n  segmentBytes: 32KiB\n"
    )
    for node in ("n1", "n2", "n3"):
        cluster.start_founder(node, QUICK)
    await_owners(3)
    redis("COTERIE.OPT ORDERED off", "COTERIE.OPT W all", "SET {tag}doomed x")
    gone, partition = annotate_gone_key(cluster)
    cluster.kill("n2")
    overwritten = annotate_overwritten_key(cluster, not_in=partition)
    hinted = hint_for_n2(cluster)
    join_n4(cluster)
    cluster.command("type drop redis --yes --no-wait")
    await_format("n3", "dropped Redis type")
    await_format("n2", "key in redis")
    return {"gone": gone, "overwritten": overwritten, "hinted": hinted}


def indexing_progress() -> tuple[int, int]:
    """How many of n1's keys that can have terms lie before the record `indexing`, and how many are left."""
    live = inventory.newest(inventory.log(directory("n1")))
    record = next((r.value for r in live if r.kind == inventory.METADATA_PUT and r.key == b"indexing"), bytes(3))
    position = (*struct.unpack_from(">HB", record), record[3:])
    objects = [r for r in live if r.kind == inventory.PUT and 0 < r.n < inventory.INDEX_ENTRIES]
    keys = [(r.partition, r.n, r.key) for r in objects if r.key.split(b"\0")[0] in (b"default", b"lww", b"n1")]
    done = sum(key < position for key in keys)
    return done, len(keys) - done


def write_indexing(cluster: Cluster) -> dict[str, Any]:
    """n1 of 6e9d7128 is upgraded alone, and killed while it gives its objects their index entries."""
    shutil.copytree(BEFORE_INDEXES, Path(), dirs_exist_ok=True)
    cluster.start_founder("n1", "--background-operations-per-second 20 --storage-checkpoint-bytes 1GiB")
    require(lambda: indexing_progress()[0] < 50, "n1 has indexed some keys")
    cluster.kill("n1")
    return {"keysLeft": indexing_progress()[1]}


def keep(name: str, write: Callable[[Cluster], dict[str, Any]], binary: Path, folder: Path) -> None:
    """Keeps the files that differ from those of 6e9d7128."""
    with tempfile.TemporaryDirectory() as scratch:
        os.chdir(scratch)
        with closing(Cluster(binary)) as cluster:
            Path("checks.json").write_text(as_json(write(cluster)))
        found = {format for node in Path().glob("*/data") for format in inventory.formats_of_node(node)}
        if missing := sorted(REQUIRED[name] - found):
            sys.exit(f"FAILED: the directories lack {missing}")
        for file in filter(Path.is_file, Path().rglob("*")):
            is_old = (BEFORE_INDEXES / file).exists() and filecmp.cmp(file, BEFORE_INDEXES / file, shallow=False)
            if not is_old and file.name not in ("log", "lock", "reserve") and file.suffix != ".lock":
                (folder / file).parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(file, folder / file)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=Path)
    parser.add_argument("release", type=Path)
    arguments = parser.parse_args()
    binary, release = arguments.binary.resolve(), arguments.release.resolve()
    for name, write in (("young", write_young), ("indexing", write_indexing)):
        folder = Path(f"{release}-{name}")
        if folder.exists():
            print(f"{folder} stays: the data of a release is written once")
        else:
            keep(name, write, binary, folder)


if __name__ == "__main__":
    main()
