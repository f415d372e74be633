"""Five nodes under load, one of them killed, are saved, destroyed and restored into three. Every key is compared."""

import argparse
import itertools
import json
import os
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

from local import Cluster, cluster, expect, http, wait

JSON = ("Content-Type", "application/json")


def redis(port: int, commands: Iterable[str]) -> Iterator[str | None]:
    """The answers to inline commands that are sent in a pipeline. None of them may be an array or an error."""
    commands = iter(commands)
    with socket.create_connection(("127.0.0.1", port)) as connection, connection.makefile("r", newline="\r\n") as lines:
        while batch := list(itertools.islice(commands, 500)):
            connection.sendall("".join(f"{command}\r\n" for command in batch).encode())
            for command in batch:
                line = lines.readline().strip()
                assert line[:1] in ("+", ":", "$"), f"{command}: {line}"
                yield None if line == "$-1" else lines.readline().strip() if line[0] == "$" else line[1:]


def value(number: int) -> str:
    return f"{hash((number, 1)) & (1 << 64) - 1:020d}".ljust(100, "v")


class Load(threading.Thread):
    """Plain and ordered writes of new keys, one after the other."""

    def __init__(self, port: int) -> None:
        super().__init__(daemon=True)
        self.port, self.acknowledged, self.is_wanted = port, 0, True

    def run(self) -> None:
        while self.is_wanted:
            numbers = range(self.acknowledged, self.acknowledged + 20)
            try:
                list(redis(self.port, (f"SET load:{n} {n} {'GET' * (n % 2)}" for n in numbers)))
            except AssertionError:
                continue
            self.acknowledged = numbers.stop


def timed(nodes: Cluster, line: str) -> None:
    began = time.monotonic()
    process = subprocess.Popen([nodes.coterie, *line.split()], cwd=nodes.folder)
    _, status, used = os.wait4(process.pid, 0)
    assert status == 0, f"coterie {line} failed"
    print(f"ok  {' '.join(line.split()[:2])}: {time.monotonic() - began:.1f} s, {used.ru_maxrss >> 10} MiB", flush=True)


def write_other_kinds(nodes: Cluster) -> None:
    port = nodes.ports("http")[0]
    for text in ("milk", "tea"):
        assert http(port, "/buckets/carts/keys/ann", "PUT", text, ("x-riak-index-town_bin", "oslo"))[0] == 204
    assert http(port, "/buckets/carts/props", "PUT", '{"props":{"r":1}}', JSON)[0] == 204
    update = '{"update":{"visits_counter":3,"name_register":"ann"}}'
    assert http(port, "/types/maps/buckets/people/datatypes/ann", "POST", update, JSON)[0] == 204
    list(redis(nodes.ports("redis")[0], ["ZADD board 1.5 ann", "PEXPIREAT board 4102444800000", "PFADD seen a b c"]))


def check_other_kinds(nodes: Cluster) -> None:
    port = nodes.ports("http")[0]
    expect("siblings", nodes.run("get carts ann"), "milk", "tea")
    expect("index terms", http(port, "/buckets/carts/index/town_bin/oslo")[1], '"ann"')
    assert json.loads(http(port, "/buckets/carts/props")[1])["props"]["r"] == 1
    expect("a map", http(port, "/types/maps/buckets/people/datatypes/ann")[1], '"visits_counter":3', '"ann"')
    asked = ["ZSCORE board ann", "PEXPIRETIME board", "PFADD seen a", "PFCOUNT seen"]
    assert list(redis(nodes.ports("redis")[0], asked)) == ["1.5", "4102444800000", "0", "3"]


def write_collections(nodes: Cluster, count: int) -> None:
    port = nodes.ports("redis")[0]
    for start in range(0, count, 500):
        numbers = range(start, min(start + 500, count))
        jobs, scores = " ".join(f"job{n}" for n in numbers), " ".join(f"{n}.5 m{n}" for n in numbers)
        list(redis(port, [f"RPUSH jobs {jobs}", f"ZADD ranking {scores}"]))
    list(redis(port, ["PEXPIREAT ranking 4102444800000", "SELECT 3", "RPUSH short a b a"]))


def check_collections(nodes: Cluster, count: int) -> None:
    """Compares an export, then deletes the collections, imports that export, and compares again."""
    port = nodes.ports("redis")[0]
    for way in ("restored", "imported"):
        nodes.run("export redis keys.jsonl --type redis")
        rows = {row["key"]: row for row in map(json.loads, (nodes.folder / "keys.jsonl").read_text().splitlines())}
        assert rows["jobs"]["value"] == [f"job{n}" for n in range(count)] + ["later"]
        assert rows["ranking"]["value"] == {f"m{n}": n + 0.5 for n in range(count)}
        asked = ["LLEN jobs", "ZCARD ranking", "PEXPIRETIME ranking", "SELECT 3", "LLEN short", "LINDEX short 1"]
        assert list(redis(port, asked)) == [str(count + 1), str(count), "4102444800000", "OK", "3", "b"]
        print(f"ok  a list and a sorted set of {count:,} elements are {way}", flush=True)
        if way == "restored":
            (nodes.folder / "two.jsonl").write_text("".join(f"{json.dumps(rows[k])}\n" for k in ("jobs", "ranking")))
            list(redis(port, ["DEL ranking", "RPUSH jobs surplus"]))
            expect("an import", nodes.run("import redis two.jsonl --type redis"), "2 written")


def save(coterie: Path, folder: str, keys: int, elements: int, is_calm: bool) -> int:
    """Returns how many writes of the load the last backup must have."""
    with cluster(coterie, 3 if is_calm else 5) as source:
        port = source.ports("redis")[0]
        write_other_kinds(source)
        write_collections(source, elements)
        assert all(redis(port, (f"SET key:{n} {value(n)}" for n in range(keys))))
        load = Load(port)
        if not is_calm:
            load.start()
            source.run("local kill n5")
            enough = load.acknowledged + 500
            wait("writes go on without n5", lambda: load.acknowledged > enough)
        timed(source, f"backup create {folder}/full")
        list(redis(port, (f"DEL key:{n}" for n in range(0, keys, 100))))
        list(redis(port, ["RPUSH jobs later"]))
        acknowledged = load.acknowledged
        timed(source, f"backup create {folder}/later --base {folder}/full")
        load.is_wanted = False
        if load.is_alive():
            load.join()
        return acknowledged


def save_hints_while_slots_move(coterie: Path, folder: str) -> None:
    """The first node is cut off and takes writes alone, so only its hints have the keys that it does not own."""
    with cluster(coterie, 5, "--partitions 8") as nodes:
        port, numbers = nodes.ports("http")[0], range(300)
        nodes.run("local fault partition n1 n2,n3,n4,n5 --break")
        wait("n1 is alone", lambda: "4 of 5 members" in http(port, "/ready")[1])
        for n in numbers:
            assert http(port, f"/buckets/alone/keys/{n}?w=1&dw=0", "PUT", str(n))[0] == 204
        assert len(json.loads(http(port, "/admin/status")[1])["hints"]) > 0
        expect("hints are saved", nodes.run(f"backup create {folder}/hints"), "saved 300 keys")
        nodes.run("local fault heal")
        wait("the hints are delivered", lambda: not json.loads(http(port, "/admin/status")[1])["hints"])
        grow = [nodes.coterie, "local", "add-node"]
        with subprocess.Popen(grow, cwd=nodes.folder, stdout=subprocess.DEVNULL) as join:
            for turn in itertools.count():
                assert "saved 300 keys" in nodes.run(f"backup create {folder}/moving-{turn}")
                if join.poll() is not None:
                    break
        assert join.returncode == 0
        print(f"ok  {turn + 1} backups while a node joined")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("coterie", type=Path)
    parser.add_argument("--keys", type=int, default=20_000)
    parser.add_argument("--elements", type=int, default=60_000, help="of a list and of a sorted set")
    parser.add_argument("--calm", action="store_true", help="three nodes and no load, for the times")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="coterie-backup-") as folder:
        acknowledged = save(options.coterie, folder, options.keys, options.elements, options.calm)
        subprocess.run(["sha256sum", "--check", "--quiet", "SHA256SUMS"], cwd=f"{folder}/full", check=True)
        with cluster(options.coterie, 3, "" if options.calm else "--partitions 64") as target:
            timed(target, f"backup restore {folder}/later")
            port = target.ports("redis")[1]
            for n, found in enumerate(redis(port, (f"GET key:{n}" for n in range(options.keys)))):
                assert found == (value(n) if n % 100 else None), f"key:{n} is {found}"
            for n, found in enumerate(redis(port, (f"GET load:{n}" for n in range(acknowledged)))):
                assert found == str(n), f"load:{n} is {found}"
            print(f"ok  {options.keys:,} keys, and {acknowledged:,} that were written under load")
            check_other_kinds(target)
            check_collections(target, options.elements)
        if not options.calm:
            save_hints_while_slots_move(options.coterie, folder)


if __name__ == "__main__":
    main()
