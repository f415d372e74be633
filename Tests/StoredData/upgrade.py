"""Follows docs/operating/upgrade.md on four real nodes, and compares all data after each of its sections.

    python3 Tests/StoredData/upgrade.py PATH/TO/coterie-of-0.1.0 PATH/TO/coterie

The old binary writes what basics.py writes: every kind of value, with hints and tombstones still pending.
"""

import argparse
import os
import shutil
import ssl
import tempfile
from pathlib import Path

import basics
from answers import Check, Reader
from nodes import NODES, not_serving, require, run, running, serve

# Not the address of the committed directories, so that this can run beside StoredDataTests.
HOST = basics.HOST = "127.110.157.114"
OPEN = Reader(HOST, basics.HTTP_PORT, basics.RESP_PORT)
PROXY = "db.example.com"


def compare(reader: Reader, checks: list[Check], claim: str, seconds: float = 90) -> None:
    require(lambda: list(filter(None, map(reader.mismatch, checks))), f"{claim} ({len(checks)} requests)", seconds)


def failure(binary: Path, words: str, status: int = 0) -> str | None:
    ran = run(binary, words)
    return None if ran.returncode == status else f"{words}: exit code {ran.returncode}: {ran.stderr}"


def add_settings(text: str) -> None:
    with open("cluster.yaml", "a") as file:
        file.write(text)


def rebuilt_nodes() -> list[str]:
    """A node that cannot read its store is rebuilt by its peers, and the reads would not notice."""
    lines = [line for node in NODES for line in Path(f"{node}/log").read_text().splitlines()]
    signs = ("level=error", "level=critical", "was lost", "new identity", "new incarnation")
    return [line for line in lines if any(sign in line for sign in signs)]


def from_the_last_release(old: Path, new: Path) -> None:
    print("From 0.1.0 to 0.2.0")
    exposed = f"{serve('n1')} --listen-host 0.0.0.0"
    require(lambda: failure(new, exposed, 78), "without credentials or `insecure`, a node refuses a network", 0)
    add_settings(f"insecure: true\nhttp:\n  allowedHosts: {PROXY}\n")
    with running(new, NODES):
        require(lambda: not_serving(new), "all nodes serve")
        compare(OPEN, basics.reads, "the data is whole")
        hosts = [{"path": "/stats", "send": {"Host": host}, "status": s} for host, s in ((PROXY, 200), ("other", 403))]
        compare(OPEN, hosts, "a proxy's name needs http.allowedHosts", 0)
        node = f"--node {HOST}:{basics.BASE_PORT + 1}"
        require(lambda: failure(old, f"put clients old works {node}"), "the old client writes", 0)
        require(lambda: failure(old, f"get bulk k1 {node}"), "the old client reads", 0)
        basics.expect("/buckets/clients/keys/old", text="works")
        require(rebuilt_nodes, "each node has read its own store", 0)


def to_secured(new: Path) -> None:
    print("From insecure to secured")
    require(lambda: failure(new, "credentials init creds --config cluster.yaml --password-cost 4"), "credentials", 0)
    file = Path("cluster.yaml")
    file.write_text(file.read_text().replace("insecure: true\n", ""))
    os.environ.update(COTERIE_CA="creds/ca.pem", COTERIE_USER="admin", COTERIE_PASSWORD_FILE="creds/admin.password")
    tls, password = ssl.create_default_context(cafile="creds/ca.pem"), Path("creds/admin.password").read_text().strip()
    secured = Reader(HOST, OPEN.http_port, OPEN.resp_port, tls, password)
    with running(new, NODES, "--credentials creds/nodes/{node}"):
        require(lambda: not_serving(new), "all nodes serve")
        compare(secured, basics.reads, "the data is whole, over TLS")
        compare(secured, basics.writes, "new writes build on the old clocks and contexts", 0)
        require(rebuilt_nodes, "each node has read its own store", 0)
    for name in ("COTERIE_CA", "COTERIE_USER", "COTERIE_PASSWORD_FILE"):
        del os.environ[name]


def going_back(old: Path, reads: list[Check]) -> None:
    print("Going back")
    with running(old, NODES):
        require(lambda: not_serving(old), "all nodes serve from the copies")
        compare(OPEN, reads, "the data is as before the upgrade")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path)
    parser.add_argument("new", type=Path)
    arguments = parser.parse_args()
    old, new = arguments.old.resolve(), arguments.new.resolve()
    for binary in (old, new):
        if not os.access(binary, os.X_OK):
            parser.error(f"{binary} is not a program")
    with tempfile.TemporaryDirectory() as scratch:
        cluster, copy = Path(scratch, "cluster"), Path(scratch, "copy")
        basics.fill(old, cluster)
        # The sections add checks of what they write.
        reads = list(basics.reads)
        shutil.copytree(cluster, copy)
        os.chdir(cluster)
        from_the_last_release(old, new)
        to_secured(new)
        os.chdir(copy)
        going_back(old, reads)


if __name__ == "__main__":
    main()
