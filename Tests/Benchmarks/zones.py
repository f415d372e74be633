#!/usr/bin/env python3
"""The share of requests that wait for the link between two zones, on five nodes with three replicas.

n1, n2 and n3 are in one zone, n4 and n5 in the other. Each key is asked for once through each node, over HTTP.
A request has crossed if its receipt shows that it took at least one round trip between the zones.
"""

import argparse
import http.client
import itertools
import json
import re
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

ZONES = {"a": [1, 2, 3], "b": [4, 5]}
NODES = [node for nodes in ZONES.values() for node in nodes]
SETTINGS = [
    ("GET", "r=1"),
    ("GET", "r=local_quorum"),
    ("GET", "r=quorum"),
    ("PUT", "w=1"),
    ("PUT", "w=local_quorum"),
    ("PUT", "w=quorum"),
]
# Peers listen at the base port plus the node's number, and HTTP so far above that.
HTTP_OFFSET = 1_000


class Refused(Exception):
    """A node has answered with an error."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status} {text}")
        self.status = status


class Cluster:
    def __init__(self, options: argparse.Namespace, directory: str) -> None:
        self.options, self.directory = options, directory

    def local(self, *words: str) -> None:
        command = [self.options.coterie, "local", *words, "--data", self.directory]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def start(self) -> None:
        lines = ["cluster:", "  name: zones", "  replicas: 3", "  nodes:"]
        for zone, nodes in ZONES.items():
            for node in nodes:
                port = self.options.base_port + node
                addresses = f'peer: "127.0.0.1:{port}", http: "127.0.0.1:{port + HTTP_OFFSET}"'
                lines.append(f"    - {{name: n{node}, number: {node}, {addresses}, zone: {zone}}}")
        Path(self.directory, "cluster.yaml").write_text("\n".join([*lines, "allowFaults: true", ""]), encoding="utf-8")
        self.local("up", "--detach")
        for one, other in itertools.product(*ZONES.values()):
            self.local("fault", "delay", f"n{one}", f"n{other}", f"{self.options.delay}ms")

    def connect(self, node: int) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.options.base_port + HTTP_OFFSET + node, timeout=30)

    def milliseconds(self, node: int, method: str, bucket: str, query: str) -> list[float]:
        """Asks one node for every key, and returns the times in the receipts."""
        connection, times = self.connect(node), []
        for key in range(self.options.keys):
            body = "value" if method == "PUT" else None
            connection.request(method, f"/buckets/{bucket}/keys/k{key}?{query}", body, {"Content-Type": "text/plain"})
            answer = connection.getresponse()
            text = answer.read().decode()
            took = re.search(r"\bus=(\d+)", answer.getheader("X-Coterie-Receipt", ""))
            if answer.status not in (200, 204) or not took:
                raise Refused(answer.status, text)
            times.append(int(took.group(1)) / 1_000)
        connection.close()
        return times

    def measure(self, method: str, query: str) -> dict[str, Any]:
        def through(node: int) -> list[float]:
            # Each write has a key of its own, so that no siblings grow.
            return self.milliseconds(node, method, "read" if method == "GET" else f"{query[2:]}-{node}", query)

        row: dict[str, Any] = {"request": f"{method} {query}"}
        try:
            with ThreadPoolExecutor(len(NODES)) as pool:
                times = [took for part in pool.map(through, NODES) for took in part]
        except Refused as refusal:
            # A build from before local_quorum refuses the word.
            if refusal.status == 400 and "local_quorum" in query:
                return row
            raise
        crossed = sum(took >= 2 * self.options.delay for took in times)
        return row | {"requests": len(times), "crossed": crossed / len(times), "meanMs": statistics.mean(times)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--coterie", default=".build/release/coterie", help="the binary")
    parser.add_argument("--delay", type=int, default=50, help="milliseconds between the zones, one way")
    parser.add_argument("--keys", type=int, default=100, help="requests through each node, for each setting")
    parser.add_argument("--base-port", type=int, default=21_100)
    parser.add_argument("--json", action="store_true", help="print one JSON array")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="coterie-zones-") as directory:
        cluster = Cluster(options, directory)
        try:
            cluster.start()
            cluster.milliseconds(NODES[0], "PUT", "read", "w=all")
            rows = []
            for method, query in SETTINGS:
                # A node avoids an owner that was late for a second. One setting must not pass that on to the next.
                time.sleep(1)
                rows.append(cluster.measure(method, query))
        finally:
            cluster.local("down")
    if options.json:
        print(json.dumps(rows))
        return
    print(f"{'REQUEST':<20}{'COUNT':>6}{'CROSSED':>10}{'MEAN':>11}")
    for row in rows:
        if "crossed" in row:
            print(f"{row['request']:<20}{row['requests']:>6}{row['crossed'] * 100:>8.1f} %{row['meanMs']:>8.1f} ms")
        else:
            print(f"{row['request']:<20}  not known to this build")


if __name__ == "__main__":
    main()
