#!/usr/bin/env python3
"""What requests and parts of the store take for each operation, against a budget: `make parts`.

Callgrind counts instructions and calls, and `coterie-dev parts` counts log records and messages. Nothing is timed, so
the figures are the same on a busy machine. docs/internals/performance.md says what is counted.
"""

import argparse
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

BUDGET = pathlib.Path(__file__).with_name("budget.json")
# By how much a count may exceed its budget: a share of the budget, and an amount.
# A request's figure near zero may differ by a few calls in a whole run, as when a table grows.
REQUEST_ALLOWANCE = (0.02, 0.02)
# A loop of a few functions moves by several percent, or by a call, with the compiler's inlining alone.
LOOP_ALLOWANCE = (0.10, 1)
# Calls that are counted. A reference takes few instructions and much time: it is counted atomically.
CALLS = {"allocations": "malloc|calloc|posix_memalign|aligned_alloc", "references": "swift_retain(?:_n)?"}
# What the program prints behind a part's operations.
TALLIES = ("records", "messages")
MEASURES = ("instructions", *CALLS, *TALLIES)
ADVICE = (
    "`make parts PARTS_FLAGS=--renew` lowers figures, adds missing ones and removes former parts. "
    "To raise a figure, edit Tests/Benchmarks/budget.json, and say why in the commit."
)

# By the part's name and the measure.
Figures = dict[str, dict[str, float]]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True, help="the optimised coterie-dev")
    parser.add_argument("--renew", action="store_true", help="lower the budget to what is counted, and fill its gaps")
    parser.add_argument("--only", action="append", default=[], metavar="NAME", help="only this part; may be repeated")
    parser.add_argument("--profiles", metavar="FOLDER", help="keep each part's profile there, for callgrind_annotate")
    parser.add_argument("--json", action="store_true", help="one JSON object, for scripts")
    options = parser.parse_args()
    counted = count(options.program, options.only, options.profiles)
    budget = json.loads(BUDGET.read_text())
    print(json.dumps(counted) if options.json else table(counted, budget))
    skipped = {name: part for name, part in budget.items() if options.only and name not in options.only}
    if options.renew:
        budget = renewed(budget, counted, keeping=skipped)
        BUDGET.write_text(json.dumps(budget, indent=2) + "\n")
    if found := objections({name: part for name, part in budget.items() if name not in skipped}, counted):
        sys.exit("\n".join([*found, ADVICE]))


def objections(budget: Figures, counted: Figures) -> list[str]:
    """A line for each reason why the counts do not pass."""
    found = [f"{name}: has a budget, and was not counted" for name in budget if name not in counted]
    for name, part in counted.items():
        allowed = budget.get(name, {})
        if missing := [what for what in part if what not in allowed]:
            found.append(f"{name}: no budget for {', '.join(missing)}")
        share, amount = REQUEST_ALLOWANCE if "records" in part else LOOP_ALLOWANCE
        for what, limit in allowed.items():
            if what not in part:
                found.append(f"{name}: has a budget for {what}, which were not counted")
            elif part[what] > limit * (1 + share) + amount:
                found.append(f"{name}: {part[what]:,} {what} exceed the budget of {limit:,} by over {share:.0%}")
    return found


def renewed(budget: Figures, counted: Figures, keeping: Figures) -> Figures:
    """No figure rises. Of the parts that were not counted, only `keeping` stay."""
    lowered = {
        name: {what: min(figure, budget.get(name, {}).get(what, figure)) for what, figure in part.items()}
        for name, part in counted.items()
    }
    parts = keeping | lowered
    return {name: parts[name] for name in budget | counted if name in parts}


def count(program: str, only: list[str], keep_in: str | None) -> Figures:
    """Each part gets a process: callgrind slows down with the memory that earlier clusters leave behind."""
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(os.cpu_count()) as pool:
        # Valgrind 3.19 gives up on the compiler's debugging information. The names of functions are kept.
        binary = f"{scratch}/coterie-dev"
        subprocess.run(["strip", "--strip-debug", "-o", binary, program], check=True)
        folder = pathlib.Path(keep_in or scratch)
        folder.mkdir(parents=True, exist_ok=True)
        names = output_of([binary, "parts", "--list", *(f"--only={name}" for name in only)]).splitlines()
        counts = pool.map(lambda name: count_part(binary, name, folder / re.sub(r"\W+", "-", name)), names)
        return dict(zip(names, counts, strict=True))


def count_part(binary: str, name: str, profile: pathlib.Path) -> dict[str, float]:
    command = [
        "valgrind", "--tool=callgrind", "--quiet", "--instr-atstart=no", "--collect-atstart=no", "--dump-instr=yes",
        "--compress-strings=no", "--compress-pos=no", f"--callgrind-out-file={profile}",
        binary, "parts", f"--only={name}",
    ]  # fmt: skip
    _, operations, *tallies = output_of(command).split("\t")
    # The part's own dump takes the place of the empty one that callgrind writes at the exit.
    profile.with_suffix(".1").replace(profile)
    sums = read_profile(profile.read_text(), name)
    sums |= zip(TALLIES, map(int, tallies), strict=False)
    return {what: round(total / int(operations), None if what == "instructions" else 2) for what, total in sums.items()}


def output_of(command: list[str]) -> str:
    # Dictionaries are seeded alike, and jemalloc heeds neither the number of processors nor the time.
    environment = os.environ | {"SWIFT_DETERMINISTIC_HASHING": "1", "MALLOC_CONF": "narenas:1,dirty_decay_ms:-1"}
    run = subprocess.run(command, capture_output=True, text=True, env=environment, check=False)
    if run.returncode != 0:
        sys.exit(f"{' '.join(command)}\nended with {run.returncode}:\n{run.stderr[-4000:]}")
    return run.stdout


def read_profile(text: str, name: str) -> dict[str, int]:
    total = re.search(r"^totals: ([1-9]\d*)", text, re.MULTILINE)
    if not total or f"Client Request: {name}\n" not in text:
        sys.exit(f"{name}: callgrind has written no counts under this name")
    # Callgrind counts calls even while it collects nothing. How often a function's first instruction ran is right.
    calls = {
        what: sum(map(int, re.findall(rf"^fn=(?:{names})(?:'\d+)?\n0x\w+ \d+ (\d+)", text, re.MULTILINE)))
        for what, names in CALLS.items()
    }
    return {"instructions": int(total[1])} | calls


def table(counted: Figures, budget: Figures) -> str:
    def cell(part: dict[str, float], what: str) -> str:
        return f"{part[what]:,}" if what in part else "-"

    rows = [["for one operation", *(title for what in MEASURES for title in (what, "budget"))]]
    for name, part in counted.items():
        rows.append([name, *(cell(figures, what) for what in MEASURES for figures in (part, budget.get(name, {})))])
    first, *widths = (max(map(len, column)) for column in zip(*rows, strict=True))
    return "\n".join("  ".join([name.ljust(first), *map(str.rjust, cells, widths)]) for name, *cells in rows)


if __name__ == "__main__":
    main()
