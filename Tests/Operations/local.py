"""A temporary local cluster, for every Python script that needs one."""

import contextlib
import json
import re
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path


class Cluster:
    def __init__(self, coterie: Path, folder: Path) -> None:
        self.coterie = coterie.resolve()
        self.folder = folder

    def run(self, line: str, status: int = 0) -> str:
        done = subprocess.run([self.coterie, *line.split()], cwd=self.folder, capture_output=True, text=True)
        assert done.returncode == status, f"coterie {line} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def ports(self, kind: str) -> list[int]:
        """Of all members: `peer`, `http` or `redis`."""
        if kind == "redis":
            return [port - 1000 for port in self.ports("peer")]
        members = json.loads(self.run("cluster status --json"))["layout"]["members"]
        return [int(re.sub(".*:", "", member[kind])) for member in members]

    def pids(self) -> list[int]:
        return [int(file.read_text().split()[0]) for file in sorted(self.folder.glob(".coterie/*/pid"))]


@contextlib.contextmanager
def cluster(coterie: Path, nodes: int, flags: str = "", within: Path | None = None) -> Iterator[Cluster]:
    """`within` chooses the disk."""
    if within:
        within.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="coterie-", dir=within) as folder:
        made = Cluster(coterie, Path(folder))
        try:
            made.run(f"local up --nodes {nodes} --base-port 0 --detach {flags}")
            yield made
        finally:
            subprocess.run([made.coterie, "local", "down"], cwd=folder, capture_output=True)


def http(port: int, path: str, method: str = "GET", body: str = "", *headers: tuple[str, str]) -> tuple[int, str]:
    """The status is 0 where nothing answers."""
    url = f"http://127.0.0.1:{port}{path}"
    request = urllib.request.Request(url, body.encode() or None, dict(headers), method=method)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def wait(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not holds():
        assert time.monotonic() < deadline, f"not within two minutes: {what}"
        time.sleep(0.2)
    print(f"ok  {what}", flush=True)


def expect(what: str, text: str, *parts: str) -> None:
    assert all(part in text for part in parts), f"{what}: expected {parts} in:\n{text}"
    print(f"ok  {what}", flush=True)
