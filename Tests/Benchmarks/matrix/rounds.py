"""Runs the lines in interleaved rounds, so that a slow minute of the machine is slow for both sides of a ratio."""

import itertools
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from .replay import LoadFailed, Sample
from .side import Side
from .workload import Line


@dataclass
class Series:
    """The samples of one load on one side, by round. A series that has failed has none."""

    samples: list[Sample] = field(default_factory=list)
    failure: str = ""


# By line and role: "coterie", "valkey", "against" or "tenfold".
Results = dict[Line, dict[str, Series]]


@dataclass
class Run:
    title: str
    fill: Callable[[], str]
    measure: Callable[[float], Sample]
    series: Series = field(default_factory=Series)

    def attempt(self, step: Callable[[], object]) -> None:
        if self.series.failure:
            return
        try:
            step()
        except LoadFailed as failure:
            self.series.samples, self.series.failure = [], str(failure)
            progress("")
            print(f"FAILED {self.title}: {failure}", file=sys.stderr)

    def sample(self, seconds: float) -> None:
        self.series.samples.append(self.measure(seconds))


def measure(
    lines: list[Line], sides: dict[str, dict[int, Side]], valkey: Side | None, rounds: int, seconds: float
) -> Results:
    """`sides`: by role and number of nodes. The lines of one load share one run of Valkey."""
    results: Results = {line: {} for line in lines}
    loads: list[list[Run]] = []

    def run_of(line: Line, side: Side, client: str, title: str) -> Run:
        data = line.workload.data
        fill = (lambda: "") if data.is_fresh else partial(side.fill, data, client)
        return Run(title, fill, partial(side.run, line.workload, client, line.pipeline))

    for load, group in itertools.groupby(lines, lambda line: line.load):
        alike = list(group)
        rival = {"valkey": run_of(alike[0], valkey, "valkey", f"{load} / valkey")} if valkey else {}
        runs = list(rival.values())
        for line in alike:
            own = {role: run_of(line, by[line.nodes], line.client, f"{line} ({role})") for role, by in sides.items()}
            runs += own.values()
            results[line] = {role: run.series for role, run in (own | rival).items()}
        loads.append(runs)

    began = time.monotonic()
    for run in itertools.chain(*loads):
        progress(f"filling: {run.title}")
        run.attempt(run.fill)
    progress("waiting for the background work that follows the filling")
    for side in (side for by_nodes in sides.values() for side in by_nodes.values()):
        side.servers.settle(step=2, most_seconds=20)
    for number in range(1, rounds + 1):
        progress("")
        print(f"round {number} of {rounds} begins after {time.monotonic() - began:.0f} s", file=sys.stderr)
        # Every other round runs backwards within a load, so that no side always follows the same one.
        order = [run for runs in loads for run in (runs if number % 2 else runs[::-1])]
        for place, run in enumerate(order, 1):
            progress(f"{place} of {len(order)}: {run.title}")
            run.attempt(partial(run.sample, seconds))
    progress("")
    return results


def progress(step: str) -> None:
    """On a terminal, each step overwrites the last."""
    if sys.stderr.isatty():
        print(f"\r\033[K{step}", end="", file=sys.stderr, flush=True)
