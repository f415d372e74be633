"""Runs the nodes of the cluster in the current directory one by one, as a secured cluster needs it."""

import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from basics import RESP_PORT

NODES = ["n1", "n2", "n3", "n4"]


def require(problems: Callable[[], object], claim: str, seconds: float = 90) -> None:
    """Waits until `problems` returns nothing."""
    deadline = time.monotonic() + seconds
    while found := problems():
        if time.monotonic() > deadline:
            sys.exit(f"FAILED: {claim}: {found}")
        time.sleep(0.3)
    print(f"  ok  {claim}", flush=True)


def run(binary: Path, words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([binary, *words.split()], capture_output=True, text=True, timeout=120)


def serve(node: str) -> str:
    return f"serve --config cluster.yaml --node {node} --data {node}/data"


def not_serving(binary: Path) -> list[str]:
    ran = run(binary, "cluster status --data . --json")
    if not ran.stdout:
        return [ran.stderr]
    members = json.loads(ran.stdout)["members"]
    serving = {member["name"] for member in members if member.get("status", {}).get("service") == "serving"}
    return [node for node in NODES if node not in serving]


@contextmanager
def running(binary: Path, nodes: list[str], flags: str = "") -> Iterator[None]:
    """Runs nodes as a service manager would. `{node}` in the flags is each one's name."""
    processes = []
    try:
        for node in nodes:
            words = f"{serve(node)} {flags.format(node=node)} --resp-port {RESP_PORT + NODES.index(node)}"
            with open(f"{node}/log", "w") as log:
                processes.append(subprocess.Popen([binary, *words.split()], stdout=log, stderr=log))
        yield
    except BaseException:
        for node in nodes:
            print(f"{node}:", *Path(f"{node}/log").read_text().splitlines()[-5:], sep="\n  ", file=sys.stderr)
        raise
    finally:
        for process in processes:
            process.terminate()
        for process in processes:
            process.wait()
