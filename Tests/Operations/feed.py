"""A watcher is restarted twice while a node is killed and another joins. Its view must end equal to the bucket."""

import argparse
import json
import random
import statistics
import subprocess
import threading
import time
from pathlib import Path

from local import Cluster, cluster, http, wait

BUCKET = "/types/lww/buckets/people"
TEXT = ("Content-Type", "text/plain")


class Consumer:
    """A view of the bucket, built from what `coterie watch` prints."""

    def __init__(self, nodes: Cluster) -> None:
        self.nodes = nodes
        self.view: dict[str, str] = {}
        self.events = 0
        self.start()

    def start(self) -> None:
        line = "watch people --type lww --snapshot --cursor-file people.cursor --json"
        command = [str(self.nodes.coterie), *line.split()]
        self.process = subprocess.Popen(command, cwd=self.nodes.folder, stdout=subprocess.PIPE)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            # A kill may cut the last line short. Its cursor was not saved, so it comes again.
            if not line.endswith(b"\n"):
                return
            change = json.loads(line)
            self.events += 1
            if change.get("deleted"):
                self.view.pop(change["key"], None)
            else:
                self.view[change["key"]] = change["siblings"][0]["value"]

    def differences(self, store: dict[str, str]) -> list[str]:
        view = dict(self.view)
        keys = sorted(key for key in view.keys() | store.keys() if view.get(key) != store.get(key))
        if keys:
            print(f"    {len(keys):,} keys differ: {keys[0]} is {store.get(keys[0])}, in the view {view.get(keys[0])}")
        return keys

    def kill(self) -> None:
        assert self.process.poll() is None, "the watcher has ended by itself"
        self.process.kill()
        self.process.wait()
        self.reader.join()


class Load(threading.Thread):
    """Overwrites, deletes and values that expire, through the first two nodes."""

    def __init__(self, ports: list[int], keys: int) -> None:
        super().__init__(daemon=True)
        self.ports, self.keys, self.writes, self.is_wanted = ports, keys, 0, True

    def run(self) -> None:
        draws = random.Random(1)
        while self.is_wanted:
            port, path = draws.choice(self.ports), f"{BUCKET}/keys/p{draws.randrange(self.keys + 100)}"
            kind = draws.randrange(10)
            if kind < 2:
                http(port, path, "DELETE")
            else:
                http(port, path + ("?ttl=1s" if kind == 2 else ""), "PUT", f"w{self.writes}", TEXT)
            self.writes += 1

    def go_on(self, writes: int) -> None:
        goal = self.writes + writes
        wait(f"{writes} more writes", lambda: self.writes >= goal)


def fill(nodes: Cluster, keys: int) -> None:
    with (nodes.folder / "people.jsonl").open("w") as rows:
        for number in range(keys):
            terms = [{"name": "group_int", "value": str(number // 10)}]
            print(json.dumps({"key": f"p{number}", "value": f"v{number}", "indexes": terms}), file=rows)
    nodes.run("import people people.jsonl --type lww")


def stored(nodes: Cluster) -> dict[str, str]:
    nodes.run("export people store.jsonl --type lww")
    with (nodes.folder / "store.jsonl").open() as rows:
        return {row["key"]: row["value"] for row in map(json.loads, rows)}


def delay(port: int, consumer: Consumer) -> float:
    """From a write's acknowledgement to its line, in milliseconds."""
    value = str(time.monotonic())
    assert http(port, f"{BUCKET}/keys/probe", "PUT", value, TEXT)[0] == 204
    began = time.monotonic()
    while consumer.view.get("probe") != value:
        assert time.monotonic() < began + 120, "a write has not come through the feed"
        time.sleep(0.002)
    return (time.monotonic() - began) * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("coterie", type=Path)
    parser.add_argument("--keys", type=int, default=20_000)
    arguments = parser.parse_args()
    with cluster(arguments.coterie, 5) as nodes:
        ports = nodes.ports("http")
        fill(nodes, arguments.keys)
        load = Load(ports[:2], arguments.keys)
        load.start()
        began, consumer = time.monotonic(), Consumer(nodes)
        try:
            wait("half of the snapshot", lambda: consumer.events > arguments.keys // 2)
            print(f"    {consumer.events / (time.monotonic() - began):,.0f} keys a second")
            consumer.kill()
            nodes.run("local kill n3")
            consumer.start()
            load.go_on(500)
            consumer.kill()
            nodes.run("local start n3")
            joining = threading.Thread(target=nodes.run, args=["local add-node"])
            joining.start()
            load.go_on(500)
            consumer.start()
            joining.join()
            assert len(nodes.ports("http")) == 6, "no node has joined"
            nodes.run("local kill n4")
            load.go_on(500)
            load.is_wanted = False
            load.join()
            wait("the view equals the bucket", lambda: not consumer.differences(stored(nodes)))
            print(f"    {len(consumer.view):,} keys from {consumer.events:,} events, after {load.writes:,} writes")
            pauses = random.Random(2)
            delays = [time.sleep(pauses.random() / 5) or delay(ports[0], consumer) for _ in range(21)]
            print(f"    from a write to its event: {statistics.median(delays):.0f} ms, the median of {len(delays)}")
        finally:
            consumer.process.kill()


if __name__ == "__main__":
    main()
