"""Writes the data directories and backups of a small cluster with a released binary, for StoredDataTests.

    python3 Tests/StoredData/generate.py PATH/TO/coterie Tests/StoredData/RELEASE --host 127.110.157.N

Run it once for each release that changes a stored format, and never edit or regenerate an older folder.
The folder gets cluster.yaml, each node's data directory, two backups, and checks.json: the requests that a
later build must answer. Nothing is written unless inventory.py finds each format of REQUIRED in the bytes.

basics.py and features.py write what a request can store. This file adds what needs restarts, faults or commands.
"""

import argparse
import json
import os
import re
import shutil
import socket
import sys
import tempfile
from collections import Counter
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from unittest import mock

import basics
import features
import inventory
from answers import Check
from basics import TEXT, Coterie, context, expect, expect_redis, http, reads, redis, store, writes
from nodes import NODES, require, run, running

# It is public, and protects nothing.
PASSWORD = "throwaway-password-for-tests"
# These bring about within seconds what takes a cluster days. The test runs without them.
HURRIED = "--replication-round-interval 20ms --replication-exchange-interval 100ms --replication-retired-entries 2"
MARKED, RETIRED = "/buckets/identities/keys/marked", "/buckets/identities/keys/retired"

# As inventory.py names them. A release that adds a format or a version adds it here.
REQUIRED = [
    *("segment 1", "reused segment", "reused last segment", "checkpoint 2"),
    *(f"annotation of kind {kind}" for kind in (1, 3, 5, 6)),
    *("layout 4", "placement by slot", "dropped bucket type", "metadata properties", "metadata clock"),
    *("object 1", "tombstone", "hint 2", "mark of a TTL", "mark of a retired identity"),
    *(f"value 1 with field {number}" for number in (1, 2, 3, 4, 5, 6, 7, 8, 10)),
    *(f"payload in {name}" for name in "counters bcounters sets gsets hlls flags registers maxima minima maps".split()),
    *(f"{name} {side} a checkpoint" for name in ("patch 2", "page of a set or map") for side in ("under", "after")),
    *("head of pages in sets", "head of pages in maps", "index entry by key", "index entry by term"),
    *("applied batch", "chosen batch that no owner has applied", "ledger 1"),
    *(f"{name} in an unapplied batch" for name in ("object 1", "events", "ledger 1", "Redis entry of kind 19")),
    *(f"Redis entry of kind {kind}" for kind in range(1, 19)),
    *(f"Redis family {family} in pages" for family in (2, 3, 4, 6)),
    *("root page of a Redis collection", "page of a Redis collection", "script", "key in redis"),
    *(f"key in redis.{database}" for database in range(1, 16)),
    *("users 1", "users.json 1", "context 2", "cursor 1", "position in an index"),
    *("full backup 2", "incremental backup 2", "users in the full backup", "deleted key in the incremental backup"),
    *(f"{name} in the {kind} backup" for name in ("object", "collection") for kind in ("full", "incremental")),
]


def directory(node: str) -> Path:
    return Path(node, "data")


def rewrite(path: str, value: str, node: int = 1) -> None:
    http("PUT", f"{path}?w=all", value, TEXT | context(path), node)


def write_through_each_node() -> dict[str, str]:
    """The next restart ends the identities that write here. Returns a context that names them."""
    for path in (MARKED, RETIRED):
        http("PUT", f"{path}?w=all", "first", TEXT)
        for node in range(1, 5):
            rewrite(path, "first", node)
    return context(RETIRED)


def retire_identities(old: dict[str, str]) -> None:
    """One key keeps its marks. The other is written until the ended identities have left its context."""

    def identities(headers: dict[str, str]) -> set[tuple[int, bytes, int]]:
        return set(inventory.context_identities(headers["X-Riak-Vclock"]))

    def remaining() -> object:
        rewrite(RETIRED, "later")
        return identities(context(RETIRED)) & identities(old)

    rewrite(MARKED, "later")
    require(remaining, "the ended identities are retired")
    unchanged = TEXT | {"X-Riak-If-Not-Modified": context(MARKED)["X-Riak-Vclock"]}
    for path in (MARKED, RETIRED):
        expect(path, text="later")
    put = {"method": "PUT", "body": "new"}
    writes.extend(
        [
            # A context of version 2 names its key.
            put | {"path": MARKED, "send": TEXT | old, "status": 400},
            put | {"path": MARKED, "send": unchanged | context(MARKED), "status": 204},
            {"path": f"{MARKED}?r=all", "status": 200, "text": "new"},
            put | {"path": RETIRED, "send": TEXT | old, "status": 204},
            {"path": f"{RETIRED}?r=all", "status": 300, "siblings": ["later", "new"]},
        ]
    )


def add_users(binary: Path) -> list[Check]:
    """Returns the checks of their logins. The certificates are not kept: the test makes its own, so none expires."""
    Path("password").write_text(PASSWORD)
    admin, reader = "throwaway-admin", "throwaway-reader"

    def succeed(words: str) -> str:
        ran = run(binary, words)
        if ran.returncode:
            sys.exit(f"{words}: {ran.stderr}")
        return ran.stdout

    succeed("credentials init creds --config cluster.yaml --password-cost 4 --user throwaway-founder")
    login = {"CA": "creds/ca.pem", "USER": "throwaway-founder", "PASSWORD_FILE": "creds/throwaway-founder.password"}
    with (
        running(binary, NODES, "--credentials creds/nodes/{node} --password-cost 4"),
        mock.patch.dict(os.environ, {f"COTERIE_{name}": value for name, value in login.items()}),
    ):
        require(lambda: run(binary, "user list --data .").returncode, "the first administrator logs in")
        succeed(f"user add {admin} admin --new-password-file password --data .")
        succeed(f"user add {reader} read --bucket bulk --prefix k1 --new-password-file password --data .")
        token = json.loads(succeed(f"user token {reader} --json --data ."))["token"]

    def by(user: str, password: str = PASSWORD) -> Check:
        return {"login": {"user": user, "password": password}}

    granted = {"path": "/buckets/bulk/keys/k1", "status": 200, "text": "value 1 " * 20}
    return [
        by(admin) | {"path": "/admin/users", "status": 200},
        by(admin) | {"redis": "GET ends", "reply": ["x"]},
        by(reader) | granted,
        by(reader) | {"path": "/buckets/bulk/keys/k2", "status": 403},
        by(reader) | {"method": "DELETE", "path": granted["path"], "status": 403},
        by(reader, "throwaway-wrong-password") | {"path": granted["path"], "status": 401},
        granted | {"send": {"Authorization": f"Bearer {token}"}},
    ]


def back_up(coterie: Coterie) -> list[dict[str, Any]]:
    """Each backup must answer the reads that were planned before it, and tell its own state from the other's."""
    shared = len(reads)
    changed, deleted, added = (f"/buckets/saved/keys/{key}" for key in ("changed", "deleted", "added"))
    backups = []

    def create(name: str, flags: str) -> None:
        coterie(f"backup create backups/{name} {flags}")
        backups.append({"path": f"backups/{name}", "sharedReads": shared, "reads": reads[shared:]})

    store(changed, "before")
    store(deleted, "before")
    expect(added, 404)
    redis("RPUSH saved " + " ".join(f"element{number:03}" for number in range(300)))
    expect_redis("LLEN saved", ":300")
    create("full", "")
    del reads[shared:]
    rewrite(changed, "after")
    expect(changed, text="after")
    http("DELETE", f"{deleted}?w=all")
    expect(deleted, 404)
    store(added, "after")
    redis("LPOP saved")
    expect_redis("LLEN saved\r\nLINDEX saved 0", ":299", "element001")
    create("incremental", "--base backups/full")
    return backups


def save_cursor(coterie: Coterie) -> dict[str, Any]:
    """A feed keeps changes for a number of rounds, and a stopped cluster passes none. So the cursor does not age."""
    path = "/buckets/watched/keys"
    for key in ("same", "changed", "deleted"):
        http("PUT", f"{path}/{key}?w=all", "before", TEXT)
    coterie("watch watched --snapshot --cursor-file cursor --once")
    rewrite(f"{path}/changed", "after")
    http("DELETE", f"{path}/deleted?w=all")
    for number in range(16):
        http("PUT", f"{path}/added{number}", "after", TEXT)
    writes.append({"method": "PUT", "path": f"{path}/today", "send": TEXT, "body": "after", "status": 204})
    written = ["changed", "today", *(f"added{number}" for number in range(16))]
    changes = {key: '"after"' for key in written} | {"deleted": "deleted"}
    return {"bucket": "watched", "cursor": Path("cursor").read_text().strip(), "changes": changes}


def reuse_segments() -> None:
    """Overwrites a key until each of its owners writes over the file of a compacted segment."""
    path = "/types/lww/buckets/churn/keys/k"

    def too_few() -> bool:
        for _ in range(8):
            http("PUT", f"{path}?w=all", "overwritten " * 300, TEXT)
        return sum(inventory.is_reused(max(directory(node).glob("*.log"))) for node in NODES) < 3

    require(too_few, "segments are reused")
    store(path, "last")


def key_held_by_n1(coterie: Coterie, bucket: str, not_in: int | None = None) -> tuple[str, int]:
    """A key whose first living owner is n1, and its partition."""
    for number in range(100):
        ring = json.loads(coterie(f"ring {bucket} held{number} --json"))
        living = [owner["name"] for owner in ring["primaries"] if owner["name"] != "n4"]
        if living[0] == "n1" and ring["partition"] != not_in:
            return f"held{number}", ring["partition"]
    sys.exit("n1 is the first owner of too few partitions: run again")


def leave_unapplied_batches(coterie: Coterie, feed: dict[str, Any]) -> None:
    """The owners accept two batches from n1, and are killed. Only n1's messages arrive, so nobody learns the choice."""
    tag, partition = key_held_by_n1(coterie, "--type redis redis")
    key, _ = key_held_by_n1(coterie, "watched", not_in=partition)
    count, queue, gone, large = (f"{{{tag}}}{name}" for name in ("count", "queue", "gone", "large"))
    path, value = f"/buckets/watched/keys/{key}", inventory.UNAPPLIED
    # These ordered commands also make n1 the holder of both groups.
    redis(f"INCR {count}", *(f"RPUSH {name} " + "element " * 300 for name in (queue, gone)))
    redis(f"HSET {large} " + " ".join(map(str, range(300))), f"HSET {large} 2 patched")
    http("PUT", path, "before", TEXT | {"If-None-Match": "*"})
    headers = TEXT | context(path, r="quorum") | {"X-Coterie-Operation-Id": "interrupted"}
    for link in ("n2 n1 --one-way", "n3 n1 --one-way", "n2 n3"):
        coterie(f"local fault cut {link}")

    def too_few() -> bool:
        accepted = Counter(name for node in NODES for name in inventory.unapplied_batches(directory(node)))
        return sum(owners >= 2 for owners in accepted.values()) < 2

    with (
        socket.create_connection((basics.HOST, basics.RESP_PORT)) as transaction,
        closing(HTTPConnection(basics.HOST, basics.HTTP_PORT)) as put,
    ):
        commands = [f"INCR {count}", f"RPUSH {queue} {value}", f"DEL {gone}", f"HSET {large} 0 {value}"]
        transaction.sendall("\r\n".join(["MULTI", *commands, "EXEC", ""]).encode())
        put.request("PUT", path, value, headers)
        require(too_few, "a majority has accepted both batches", 10)
        coterie("local kill n1 n2 n3")
    expect_redis(f"GET {count}\r\nLLEN {queue}\r\nLINDEX {queue} -1", "2", ":301", value)
    expect_redis(f"HLEN {large}\r\nHMGET {large} 0 2\r\nEXISTS {gone}", ":150", value, "patched", ":0")
    expect(path, text=value)
    # The batch holds the ledger's entry too. A second application would leave a sibling.
    writes.extend([{"method": "PUT", "path": path, "send": headers, "body": value, "status": 204}, reads[-1]])
    feed["changes"][key] = f'"{value}"'


def fill(binary: Path) -> dict[str, Any]:
    """Runs the cluster in the current directory. Returns the content of checks.json."""
    with basics.local_cluster(binary, Path(), f"--storage-compaction-spare-bytes 0 {HURRIED}") as coterie:
        features.write_described_value()
        features.write_databases_and_scripts()
        expiring = features.write_ttls(coterie)
        features.write_operation_ids()
        features.write_index_entries()
        basics.write_and_add_a_node(coterie)
        features.write_pages("early")
        old_context = write_through_each_node()
        coterie("type create doomed type=set")
        coterie("local down")
        logins = add_users(binary)
        coterie("local up --detach")
        backups = back_up(coterie)
        features.expect_deadlines(expiring)
        # A position belongs to its cluster, so no backup shares this read.
        features.save_index_position(coterie)
        reuse_segments()
        retire_identities(old_context)
        feed = save_cursor(coterie)
        features.increment_through_n4()
        basics.write_and_kill_a_node(coterie)
        features.write_pages("late")
        features.write_while_a_node_is_dead()
        # The dropped type stays in the layout until every member has removed its keys.
        coterie("type drop doomed --yes --no-wait")
        expect("/types/doomed/props?", 404)
        leave_unapplied_batches(coterie, feed)
    return {"reads": reads, "writes": writes, "logins": logins, "backups": backups, "feed": feed}


def as_json(checks: dict[str, Any]) -> str:
    """One request a line."""

    def lines(value: Any) -> str:
        return "[\n" + ",\n".join(map(json.dumps, value)) + "\n]" if isinstance(value, list) else json.dumps(value)

    return "{" + ", ".join(f'"{name}": {lines(value)}' for name, value in checks.items()) + "}\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=Path)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--host", required=True, help="a loopback address that no other folder has")
    arguments = parser.parse_args()
    binary, folder, basics.HOST = arguments.binary.resolve(), arguments.folder.resolve(), arguments.host
    if folder.exists():
        parser.error(f"{folder} exists: the data of a release is written once")
    with tempfile.TemporaryDirectory() as scratch:
        os.chdir(scratch)
        Path("checks.json").write_text(as_json(fill(binary)))
        file = Path("cluster.yaml")
        file.write_text(re.sub(r"(?m)^(replication|allowFaults):.*\n( .*\n)*", "", file.read_text()))
        if missing := sorted(set(REQUIRED) - set(inventory.formats(Path()))):
            sys.exit(f"FAILED: the directories lack {missing}. Compaction and checkpoints vary, so try once more")
        left_out = ("log", "pid", "lock", "*.lock", "reserve", "creds", "password", "cursor")
        shutil.copytree(scratch, folder, ignore=shutil.ignore_patterns(*left_out))


if __name__ == "__main__":
    main()
