"""Restarts the nodes of a local cluster again and again, and prints how long one key's context is.

Each restart is followed by a conditional and a plain write. The context must stay short, no
condition may fail, and the very first context must still replace nothing that was written later.
"""

import argparse
import time
import urllib.request
from pathlib import Path

from local import cluster, http, wait

KEY = "/buckets/trial/keys/k"
MOST_CHARACTERS = 600


def read(port: int) -> tuple[str, str]:
    """The value and its context. Siblings are an error."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}{KEY}", timeout=30) as answer:
        return answer.read().decode(), answer.headers["X-Riak-Vclock"]


def write(port: int, value: str, *headers: tuple[str, str]) -> None:
    status, text = http(port, KEY, "PUT", value, ("Content-Type", "text/plain"), *headers)
    assert status == 204, f"a write ended with {status}: {text}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("coterie", type=Path)
    parser.add_argument("--restarts", type=int, default=50)
    parser.add_argument("--flags", default="", help="further settings of the nodes")
    arguments = parser.parse_args()
    timers = "--replication-round-interval 20ms --replication-exchange-interval 100ms"
    with cluster(arguments.coterie, 3, f"--partitions 8 {timers} {arguments.flags}") as nodes:
        ports = nodes.ports("http")
        write(ports[0], "0")
        first, lengths = read(ports[0])[1], []
        for restart in range(arguments.restarts):
            name, port = f"n{1 + restart % 3}", ports[restart % 3]
            nodes.run(f"local kill {name}")
            nodes.run(f"local start {name}")
            wait(f"{name} is back", lambda port=port: http(port, f"{KEY}?pr=all")[0] == 200)
            time.sleep(1.5)  # For five rounds.
            value, context = read(port)
            assert value == str(restart), f"the key holds {value} after {restart} restarts"
            write(port, "between", ("X-Riak-If-Not-Modified", context))
            write(port, str(restart + 1), ("X-Riak-Vclock", read(port)[1]))
            lengths.append(len(read(port)[1]))
        print(f"characters of the context: {len(first)} at first, then {lengths}")
        assert max(lengths) <= MOST_CHARACTERS, f"a context had {max(lengths)} characters"
        write(ports[0], "late", ("X-Riak-Vclock", first))
        assert http(ports[1], f"{KEY}?r=all")[0] == 300, "the first context has replaced a later value"
        print("ok  the context stays short")


if __name__ == "__main__":
    main()
