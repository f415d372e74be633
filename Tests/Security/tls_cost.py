"""The rates of SET and GET with TLS everywhere and a login, as a share of those without: `make bench PART=tls-cost`."""

import argparse
import os
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

NODES = (1, 2, 3)
LOADS = [("set", 1, 12_000), ("set", 16, 60_000), ("get", 1, 25_000), ("get", 16, 150_000)]


def start(coterie: str, folder: Path, base: int, is_secured: bool, stack: ExitStack) -> list[list[str]]:
    """Returns redis-benchmark's arguments for each node."""
    folder.mkdir()
    members = [
        f'{{name: n{n}, number: {n}, peer: "127.0.0.1:{base + n}", http: "127.0.0.1:{base + 10 + n}"}}' for n in NODES
    ]
    (folder / "cluster.yaml").write_text(f"cluster:\n  name: cost\n  nodes: [{', '.join(members)}]\n")
    login = []
    if is_secured:
        make = [coterie, "credentials", "init", "creds", "--config", "cluster.yaml"]
        subprocess.run(make, cwd=folder, check=True, stdout=subprocess.DEVNULL)
        password = (folder / "creds/admin.password").read_text().strip()
        login = ["--tls", "--cacert", f"{folder}/creds/ca.pem", "--user", "admin", "-a", password]
    for n in NODES:
        serve = f"serve --config cluster.yaml --node n{n} --data n{n} --resp-port {base + 20 + n}".split()
        serve += ["--credentials", f"creds/nodes/n{n}"] if is_secured else []
        node = subprocess.Popen(
            [coterie, *serve], cwd=folder, stderr=stack.enter_context((folder / f"{n}.log").open("w"))
        )
        stack.callback(node.wait)
        stack.callback(node.kill)
    deadline = time.monotonic() + 60
    while not all("msg=serving" in (folder / f"{n}.log").read_text() for n in NODES):
        assert time.monotonic() < deadline, (folder / "1.log").read_text()
        time.sleep(0.1)
    return [["-p", str(base + 20 + n), *login] for n in NODES]


def rate(targets: list[list[str]], command: str, pipeline: int, requests: int) -> float:
    """Of 16 clients at each node at once."""
    load = f"-t {command} -P {pipeline} -n {requests} -c 16 -r 100000 -d 100 --csv".split()
    runs = [
        subprocess.Popen(["redis-benchmark", *target, *load], stdout=subprocess.PIPE, text=True) for target in targets
    ]
    return sum(float(run.communicate()[0].splitlines()[-1].split(",")[1].strip('"')) for run in runs)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--coterie", required=True)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    coterie = os.path.abspath(options.coterie)
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        plain = start(coterie, Path(folder, "plain"), 7300, False, stack)
        secured = start(coterie, Path(folder, "secured"), 7400, True, stack)
        for targets in (plain, secured):
            rate(targets, "set", 16, 100_000)
        print("LOAD     PIPELINE   PLAIN/S     TLS/S  RATIO")
        for command, pipeline, requests in LOADS:
            rounds = [[rate(t, command, pipeline, requests) for t in (plain, secured)] for _ in range(options.rounds)]
            without, with_tls = (statistics.median(rates) for rates in zip(*rounds, strict=True))
            ratio = statistics.median(tls / base for base, tls in rounds)
            print(f"{command.upper():8} {pipeline:8} {without:9,.0f} {with_tls:9,.0f} {ratio:6.2f}", flush=True)


if __name__ == "__main__":
    main()
