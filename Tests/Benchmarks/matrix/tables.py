"""Prints a report."""

from collections.abc import Callable
from statistics import geometric_mean

from .figures import CLIFF, Row

Column = tuple[str, Callable[[Row], str]]


def show(report: Row) -> None:
    lines = report["lines"]
    if lines:
        show_lines(lines)
    if "cliffs" in report:
        print(f"At ten times the size, the CPU time of {len(report['cliffs'])} lines grows over {CLIFF} × the job.\n")
        columns = [("line", lambda row: row["line"]), ("size", lambda row: row["size"])]
        columns += [
            ("CPU µs", cell("coterie", "cpuMicroseconds", 1)),
            ("tenfold", cell("tenfold", "cpuMicroseconds", 1)),
        ]
        columns += [("CPU ×", factor("cpuGrowth")), ("time ×", factor("timeGrowth")), ("job ×", factor("jobGrowth"))]
        table(report["cliffs"], columns)
    if compared := [row for row in lines if row["rateAgainst"]]:
        rate, cpu = (geometric_mean(row[name] for row in compared) for name in ("rateAgainst", "cpuAgainst"))
        print(f"Against the other binary, geometric mean of {len(compared)}: rate {rate:.2f} ×, CPU {cpu:.2f} ×\n")
    table(
        report["targets"],
        [
            ("target", lambda row: row["target"]),
            ("measured", lambda row: f"{number(row['measured'])} {row['unit']}"),
            ("asked", lambda row: f"{'at most' if row['atMost'] else 'at least'} {row['bound']} {row['unit']}"),
            ("", lambda row: "met" if row["isMet"] else "MISSED"),
        ],
    )
    if failed := sum(row["hasFailed"] for row in lines):
        print(f"{failed} lines FAILED, and are in no target.")


def show_lines(lines: list[Row]) -> None:
    columns = [("load / client / nodes", lambda row: row["line"]), *measured("coterie", "requests/s")]
    if "valkey" in lines[0]:
        columns += [*measured("valkey", "Valkey/s"), ("ratio", factor("ratio"))]
    if "against" in lines[0]:
        columns += [*measured("against", "other/s"), ("rate ×", factor("rateAgainst")), ("CPU ×", factor("cpuAgainst"))]
    if "tenfold" in lines[0]:
        columns += [*measured("tenfold", "tenfold/s"), ("growth", factor("cpuGrowth"))]
    table(lines, columns)


def measured(role: str, title: str) -> list[Column]:
    rate, cpu, p99 = cell(role, "perSecond", 0), cell(role, "cpuMicroseconds", 1), cell(role, "p99Milliseconds", 1)
    return [(title, rate), ("CPU µs", cpu), ("p99 ms", p99)]


def cell(role: str, figure: str, places: int) -> Callable[[Row], str]:
    return lambda row: f"{row[role][figure]:,.{places}f}" if figure in row[role] else "FAILED"


def factor(figure: str) -> Callable[[Row], str]:
    return lambda row: number(row[figure]) if row[figure] else ""


def number(value: float) -> str:
    return f"{value:.{4 if abs(value) < 0.01 else 2 if value < 10 else 1}f}"


def table(rows: list[Row], columns: list[Column]) -> None:
    if not rows:
        return
    cells = [[title for title, _ in columns]] + [[text(row) for _, text in columns] for row in rows]
    first, *widths = (max(map(len, column)) for column in zip(*cells, strict=True))
    for name, *rest in cells:
        print(name.ljust(first), *(text.rjust(width) for text, width in zip(rest, widths, strict=True)), sep="  ")
    print()
