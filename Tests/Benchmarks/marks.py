"""What is asked of Coterie's speed, beside what `compare.py` has measured; and its tables."""

import operator
from functools import partial
from statistics import median

from clusters import ALL_NODES, ONE_NODE, REDIS, door_name
from loads import LOADS, ORDERED


def marks(report):
    """One for each figure of which something is asked."""
    found = []

    def mark(holds, measure, measured, unit, asked, aim=None):
        """`measured`: a figure, or one for each round."""
        rounds = measured if isinstance(measured, (list, tuple)) else [measured]
        verdict = {"isMet": holds(median(rounds), asked), "roundsThatMeetIt": sum(holds(one, asked) for one in rounds)}
        found.append({"measure": measure, "measured": median(rounds), "rounds": rounds, "unit": unit, "asked": asked, "aim": aim} | verdict)

    at_least, at_most = partial(mark, operator.ge), partial(mark, operator.le)
    rates = {(load["command"], load["pipeline"], load["target"]): load["rounds"] for load in report.get("loads", [])}
    for command, pipeline, least, aim in LOADS if rates else []:
        against = ratios(rates[command, pipeline, ONE_NODE], rates[command, pipeline, REDIS])
        at_least(f"{name(command, pipeline)}, against Redis", against, "×", least, aim)
    for row in report.get("atHalf", []):
        fsyncing = f"; with fsync {row['ofRedisThatFsyncs']:.1f}" if "ofRedisThatFsyncs" in row else ""
        stolen = f"; the host took {row['stolenPercent']:.0f}%" if row["stolenPercent"] >= 1 else ""
        load = f"{name(row['command'], row['pipeline'])}, {row['perSecond']:,}/s (Redis: {row['ofRedis']:.1f} ms{fsyncing}{stolen})"
        at_most(f"p99 at half of {load}", row["rounds"], "ms", 3, 1)
    for (command, pipeline, target), rounds in rates.items():
        if target in (ONE_NODE, ALL_NODES) and (native := rates.get((command, pipeline, door_name("native", target)))):
            at_least(f"{door_name('native', target)}, against {name(command, pipeline)} there", ratios(native, rounds), "×", 1)
    if ordered := {load["command"]: load["rounds"] for load in report.get("orderedLoads", [])}:
        for command in ORDERED:
            at_least(f"{command}, against SET", ratios(ordered[command], ordered["SET"]), "×", 0.7)
        at_least("INCR of one key, against INCR of many", ratios(ordered["INCR of one key"], ordered["INCR"]), "×", 1)
        for fault, seconds in report["takeoverSeconds"].items():
            at_most(f"until ordered commands answer after their holder is {fault}", seconds, "s", 1)
    if "idleBytes" in report:
        at_most("memory of an idle node", report["idleBytes"] / 1e6, "MB", 40, 20)
    if "launchSeconds" in report:
        at_most("five nodes, from the launch until they serve", report["launchSeconds"], "s", 1, 0.3)
        at_most("a fourth node joins, with 100,000 keys, under load", report["joinSeconds"], "s", 10, 3)
        at_most("processor time of a write with 3 replicas, against 1", report["costOfThreeReplicas"], "×", 2.6, 2.1)
    if many := report.get("manyKeys"):
        at_most(f"memory for a million keys, of {many['keys']:,}", many["bytesPerMillion"] / 1e6, "MB", 150, 60)
        for what in ("put", "get"):
            at_least(f"{what} with {many['keys']:,} keys, against 100,000", many[what], "×", 0.7, 0.95)
        found[-1]["measure"] += f" (at once after loading: {many['getAtOnce']:.2f})"
    return found


def ratios(ours, theirs):
    """Round by round: a machine's speed changes within a minute, and the medians of two targets may be of different rounds."""
    return [one / other for one, other in zip(ours, theirs)]


def name(command, pipeline):
    return command if pipeline == 1 else f"{command}, pipeline of {pipeline}"


def show(report):
    rows = [["load", "target", "requests/s", "spread", "p99 ms", "CPU µs per request", "of the client", "the host took"]]
    beside = [load | {"target": "coterie, ordered and SET at all nodes"} for load in report.get("orderedLoads", [])]
    for load in report.get("loads", []) + beside:
        spread = (max(load["rounds"]) - min(load["rounds"])) / load["perSecond"] / 2
        rows.append(
            [name(load["command"], load["pipeline"]), load["target"], f"{load['perSecond']:,}", f"± {spread:.0%}"]
            + [f"{load['p99Milliseconds']:.2f}", " + ".join(f"{one:.1f}" for one in load["processorMicroseconds"])]
            + [str(load["clientMicroseconds"] or ""), f"{load['stolenPercent']:.1f}%"]
        )
    table(rows, left=2)
    rows = [["what is asked", "measured", "rounds", "asked", "aim", "", "rounds that meet it"]]
    for mark in report["marks"]:
        unit, rounds = mark["unit"], mark["rounds"]
        spread, meeting = f"{figure(min(rounds))} to {figure(max(rounds))}", f"{mark['roundsThatMeetIt']} of {len(rounds)}"
        if len(rounds) == 1:
            spread = meeting = ""
        rows.append(
            [mark["measure"], f"{figure(mark['measured'])} {unit}", spread, f"{mark['asked']} {unit}"]
            + [f"{mark['aim']} {unit}" if mark["aim"] else "", "met" if mark["isMet"] else "MISSED", meeting]
        )
    table(rows, left=1)


def figure(value):
    return f"{value:.{2 if value < 10 else 1}f}"


def table(rows, left):
    """So many columns stand to the left, the others to the right."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    for row in rows:
        cells = [cell.ljust(width) if i < left else cell.rjust(width) for i, (cell, width) in enumerate(zip(row, widths))]
        print("  ".join(cells).rstrip())
    print()
