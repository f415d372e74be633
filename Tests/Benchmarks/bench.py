#!/usr/bin/env python3
"""Every feature through every protocol, beside a Valkey that makes the same promise: `make bench`.

48 connections are spread over all nodes. Valkey is a primary and two replicas that fsync every write; each write or
pipeline is followed by WAITAOF 1 1 0, and reads go to the primary. CPU time is that of all server processes, and p99
is of a whole pipeline. A line fails at its first reply that is an error or finds nothing. Needs Linux.
"""

import argparse
import json
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from functools import partial
from typing import Any

from clusters import beside_host, machine
from matrix import figures, redis_workloads, servers, type_workloads, value_workloads
from matrix.memory import memory
from matrix.replay import LoadFailed
from matrix.rounds import Results, measure
from matrix.side import Side
from matrix.tables import show
from matrix.workload import Line, lines_of

WORKLOADS = value_workloads.WORKLOADS + redis_workloads.WORKLOADS + type_workloads.WORKLOADS


def main() -> None:
    options = parse_options()
    lines = [line for one in WORKLOADS for line in lines_of(one, options.nodes) if options.only.search(str(line))]
    has_memory = bool(options.keys and options.only.search("memory"))
    if not lines and not has_memory:
        sys.exit(f"no line matches {options.only.pattern!r}: see --list")
    if options.list:
        print(*lines, *has_memory * ["memory"], sep="\n")
        return
    if not shutil.which(options.coterie) or not shutil.which(options.against or options.coterie):
        sys.exit("--coterie and --against must name programs: `make release` builds one")
    if not shutil.which(options.generator):
        sys.exit("--generator must name coterie-dev: `make dev` builds it")
    if options.valkey and not shutil.which("valkey-server"):
        sys.exit(servers.NO_VALKEY)
    # The servers are stopped on this signal too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    report = beside_host(lambda: report_of(options, lines, has_memory))
    with open(options.json, "w", encoding="utf-8") as file:
        json.dump(report, file, indent=2)
    show(report)
    print(f"{report['seconds']:.0f} s; the machine's host took {report['stolenPercent']:.1f} % of the CPU time")
    print(f"all figures: {options.json}")
    sys.exit(any(row["hasFailed"] for row in report["lines"]) or has_memory and not report["memory"])


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--coterie", default=".build/release/coterie", metavar="BINARY", help="what is measured")
    add("--generator", default=".build/release/coterie-dev", metavar="BINARY", help="what makes the load")
    add("--against", metavar="BINARY", help="another Coterie, which runs each line too")
    add("--tenfold", action="store_true", help="also run each line at ten times its size, and list the cliffs")
    add("--no-valkey", dest="valkey", action="store_false", help="leave Valkey out")
    add("--only", type=pattern, default="", metavar="PATTERN", help="a regular expression for the names of lines")
    add("--list", action="store_true", help="print the names of the lines, and run nothing")
    add("--rounds", type=int, default=5, help="how often each line runs (5)")
    add("--seconds", type=float, default=0.25, help="how long each time (0.25)")
    add("--nodes", type=int, nargs="+", default=[3, 5], help="the sizes of the clusters (3 5)")
    add("--keys", type=int, default=2_000_000, help="for the line 'memory' (2,000,000); 0 leaves it out")
    add("--json", default="bench-results.json", metavar="FILE", help="where all figures go (bench-results.json)")
    options = parser.parse_args()
    if options.rounds < 1 or not 0 < options.seconds <= 60 or min(options.nodes) < 3 or options.keys < 0:
        parser.error("--rounds is at least 1, --seconds above 0 and at most 60, --nodes at least 3, --keys at least 0")
    options.nodes = sorted(set(options.nodes))
    return options


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def report_of(options: argparse.Namespace, lines: list[Line], has_memory: bool) -> dict[str, Any]:
    began = time.monotonic()
    results = run_lines(options, lines) if lines else {}
    used = run_memory(options) if has_memory else None
    programs = {"coterie": options.coterie, "against": options.against, "valkey": options.valkey and "valkey-server"}
    report = {
        "machine": machine(),
        "versions": {role: version(binary) for role, binary in programs.items() if binary},
        "rounds": options.rounds,
        "secondsOfRun": options.seconds,
        "seconds": time.monotonic() - began,
        "lines": figures.rows(results),
        "memory": used,
        "targets": figures.targets(results, used),
    }
    return report | ({"cliffs": figures.cliffs(report["lines"])} if options.tenfold else {})


def run_lines(options: argparse.Namespace, lines: list[Line]) -> Results:
    """Each role has clusters of its own, so that the tenfold data weighs on no other."""
    roles = {"coterie": (options.coterie, 1)}
    roles |= {"against": (options.against, 1)} if options.against else {}
    roles |= {"tenfold": (options.coterie, 10)} if options.tenfold else {}
    with tempfile.TemporaryDirectory() as scratch, ExitStack() as stack:
        side = partial(Side, options.generator)
        sides = {
            role: {
                nodes: side(stack.enter_context(servers.coterie(binary, f"{scratch}/{role}{nodes}", nodes)), scale)
                for nodes in {line.nodes for line in lines}
            }
            for role, (binary, scale) in roles.items()
        }
        valkey = side(stack.enter_context(servers.valkey(f"{scratch}/valkey"))) if options.valkey else None
        return measure(lines, sides, valkey, options.rounds, options.seconds)


def run_memory(options: argparse.Namespace) -> dict[str, float] | None:
    print(f"memory with {options.keys:,} keys", file=sys.stderr)
    with tempfile.TemporaryDirectory() as scratch, servers.coterie(options.coterie, f"{scratch}/data", 3) as nodes:
        try:
            return memory(options.generator, nodes, options.keys)
        except LoadFailed as failure:
            print(f"FAILED memory: {failure}", file=sys.stderr)
            return None


def version(binary: str) -> str:
    return subprocess.run([binary, "--version"], check=True, capture_output=True, text=True).stdout.strip()


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
