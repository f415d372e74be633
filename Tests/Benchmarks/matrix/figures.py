"""From samples to the figures of each line, the targets and the cliffs. These are the content of the JSON file."""

from collections.abc import Iterator
from statistics import geometric_mean, median
from typing import Any

from .rounds import Results, Series
from .value_workloads import GET, SET
from .workload import PROTOCOL_OF, Line

Row = dict[str, Any]
# Caches and noise explain growth up to this factor beyond that of the job.
CLIFF = 1.5


def ratio(ours: Series | None, theirs: Series | None, figure: str) -> float | None:
    """The median of the rounds' ratios: the medians of two series may come from different rounds."""
    if not (ours and theirs and ours.samples and theirs.samples):
        return None
    return median(getattr(a, figure) / getattr(b, figure) for a, b in zip(ours.samples, theirs.samples, strict=True))


def summary(series: Series) -> Row:
    if series.failure:
        return {"failure": series.failure}
    return {
        "perSecond": median(one.per_second for one in series.samples),
        "cpuMicroseconds": median(one.cpu_microseconds for one in series.samples),
        "p99Milliseconds": median(one.p99_milliseconds for one in series.samples),
        "clientMicroseconds": median(one.client_microseconds for one in series.samples),
        "rounds": [round(one.per_second) for one in series.samples],
    }


def row(line: Line, by_role: dict[str, Series]) -> Row:
    ours, data = by_role["coterie"], line.workload.data
    return {
        "line": str(line),
        "load": line.load,
        "client": line.client,
        "nodes": line.nodes,
        "kind": line.workload.kind,
        "size": f"{getattr(data.size, data.grows):,} {data.grows}",
        "ratio": ratio(ours, by_role.get("valkey"), "per_second"),
        "rateAgainst": ratio(ours, by_role.get("against"), "per_second"),
        "cpuAgainst": ratio(ours, by_role.get("against"), "cpu_microseconds"),
        "cpuGrowth": ratio(by_role.get("tenfold"), ours, "cpu_microseconds"),
        "timeGrowth": ratio(ours, by_role.get("tenfold"), "per_second"),
        "jobGrowth": 10 if line.workload.is_linear else 1,
        "hasFailed": any(series.failure for series in by_role.values()),
    } | {role: summary(series) for role, series in by_role.items()}


def rows(results: Results) -> list[Row]:
    """Worst first, and failures before all."""
    found = [row(line, by_role) for line, by_role in results.items()]
    return sorted(found, key=lambda one: (not one["hasFailed"], one["rateAgainst"] or one["ratio"] or 0))


def cliffs(lines: list[Row]) -> list[Row]:
    steep = [one for one in lines if one["cpuGrowth"] and one["cpuGrowth"] > CLIFF * one["jobGrowth"]]
    return sorted(steep, key=lambda one: -one["cpuGrowth"] / one["jobGrowth"])


def target(name: str, measured: float, bound: float, unit: str = "×", at_most: bool = False) -> Row:
    is_met = measured <= bound if at_most else measured >= bound
    return {"target": name, "measured": measured, "bound": bound, "unit": unit, "atMost": at_most, "isMet": is_met}


def targets(results: Results, memory: dict[str, float] | None) -> list[Row]:
    """Those for which something was measured."""
    found = [*against_valkey(rows(results)), *cpu_targets(results)]
    if memory:
        found.append(target("memory of an idle node", memory["idleMB"], 40, "MB", at_most=True))
        found.append(target("memory per million small keys", memory["perMillionMB"], 60, "MB", at_most=True))
    return found


def against_valkey(lines: list[Row]) -> Iterator[Row]:
    three = [one for one in lines if one["nodes"] == 3 and one["ratio"]]
    redis = [one for one in three if PROTOCOL_OF[one["client"]] == "redis"]
    for kind, bound in (("write", 2), ("read", 1)):
        for scope, some in (("Redis' protocol", redis), ("all protocols", three)):
            if ratios := [one["ratio"] for one in some if one["kind"] == kind]:
                name = f"{kind}s, three nodes, {scope}: geometric mean of {len(ratios)}"
                yield target(name, geometric_mean(ratios), bound)
    if three:
        worst = min(three, key=lambda one: one["ratio"])
        yield target(f"the worst line: {worst['line']}", worst["ratio"], 0.5)


def cpu_targets(results: Results) -> Iterator[Row]:
    series = {(line.load, line.client, line.nodes): by_role["coterie"] for line, by_role in results.items()}

    def cpu(load: str, one: tuple[str, int], other: tuple[str, int]) -> float | None:
        return ratio(series.get((load, *one)), series.get((load, *other)), "cpu_microseconds")

    loads = {load for load, _, _ in series}
    if growth := [found for load in loads if (found := cpu(load, ("cluster", 5), ("cluster", 3)))]:
        name = f"CPU, five nodes against three, cluster-aware: geometric mean of {len(growth)}"
        yield target(name, geometric_mean(growth), 1.3, at_most=True)
    for load in (SET.name, GET.name):
        if found := cpu(load, ("http", 3), ("redis", 3)):
            yield target(f"CPU, HTTP against unpipelined RESP: {load}", found, 1.5, at_most=True)
