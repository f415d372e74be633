"""How long a key's ordered commands pause when their holder is killed or halted."""

import json
import os
import signal
import time
import urllib.request
from argparse import Namespace
from concurrent.futures import Future, ThreadPoolExecutor

from clusters import Target, inflict, pid_of
from resp import Client

FAULTS = {"killed": signal.SIGKILL, "halted": signal.SIGSTOP}
PROBE_SECONDS = 0.02
TIMEOUT_SECONDS = 10


def http_port(redis_port: int) -> int:
    """Returns the HTTP port of the same node of a local cluster."""
    return redis_port + 2_000


def holder_of(target: Target, key: str) -> int:
    """Returns the index of the key's first owner, which is its holder while it answers."""
    url = f"http://127.0.0.1:{http_port(target.ports[0])}/admin/ring?type=redis&bucket=redis&key={key}"
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=TIMEOUT_SECONDS) as answer:
        return int(json.load(answer)["primaries"][0]["name"].removeprefix("n")) - 1


def answered_at(port: int, key: str) -> float | None:
    try:
        Client(port, timeout=TIMEOUT_SECONDS)("INCR", key)
    except OSError:
        return None
    return time.monotonic()


def seconds_until_answered(ports: list[int], key: str) -> float:
    """Sends INCR to the nodes in turn, each on a new connection, so that a call that hangs does not hide a recovery."""
    began = time.monotonic()
    probes: list[Future[float | None]] = []
    with ThreadPoolExecutor(round(TIMEOUT_SECONDS / PROBE_SECONDS)) as pool:
        while time.monotonic() - began < TIMEOUT_SECONDS and not any(p.done() and p.result() for p in probes):
            probes.append(pool.submit(answered_at, ports[len(probes) % len(ports)], key))
            time.sleep(PROBE_SECONDS)
    times = [at for probe in probes if (at := probe.result())]
    if not times:
        raise SystemExit(f"no INCR of {key} was answered within {TIMEOUT_SECONDS} s")
    return min(times) - began


def takeover_seconds(options: Namespace, target: Target, fault: str) -> float:
    """Measures from the signal to the first answer through another node. The holder runs again afterwards."""
    key = f"takeover-{time.monotonic_ns()}"
    holder = holder_of(target, key)
    name, others = f"n{holder + 1}", target.ports[:holder] + target.ports[holder + 1 :]
    # After an earlier fault, the nodes need a moment to see each other alive again.
    time.sleep(2)
    for port in [*others, target.ports[holder]]:
        seconds_until_answered([port], key)
    os.kill(pid_of(target.directory, name), FAULTS[fault])
    try:
        return seconds_until_answered(others, key)
    finally:
        inflict(options, target, f"{'start' if fault == 'killed' else 'resume'} {name}")
