#!/usr/bin/env python3
"""What parts of the store take, in instructions, allocations and counted references for each operation: `make parts`.

Instructions are counted by valgrind, not timed: they are the same on a busy machine. The budget beside this file says how many
each part may take; whoever makes a part dearer by more than the allowance says so by renewing it (`--renew`).
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

BUDGET = pathlib.Path(__file__).with_name("budget.json")
# Of the budget: what compilers and libraries may differ in.
ALLOWANCE = 0.10
# Calls that are counted. A reference takes few instructions and much time: it is counted atomically.
CALLS = {"allocations": "malloc|calloc|posix_memalign|aligned_alloc", "references": "swift_retain|swift_retain_n"}
MEASURES = ("instructions", *CALLS)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True, help="the optimised coterie-dev")
    parser.add_argument("--renew", action="store_true", help="write what is counted into the budget")
    parser.add_argument("--json", action="store_true", help="one JSON object, for scripts")
    options = parser.parse_args()
    counted = count(options.program)
    budget = json.loads(BUDGET.read_text()) if BUDGET.exists() else {}
    if options.json:
        print(json.dumps(counted))
    else:
        table(counted, budget)
    if options.renew:
        BUDGET.write_text(json.dumps(counted, indent=2) + "\n")
        return
    too_many = [name for name, part in counted.items() if is_over(part, budget.get(name))]
    if too_many:
        sys.exit(
            f"dearer than the budget allows, or not in it: {', '.join(too_many)}\n"
            "Where that is meant, `make parts PARTS_FLAGS=--renew` writes the new figures into Tests/Benchmarks/budget.json."
        )


def is_over(part, budget):
    if budget is None:
        return True
    return any(part[what] > budget[what] * (1 + ALLOWANCE) + 1 for what in MEASURES)


def for_valgrind(coterie, scratch):
    """A copy of the binary. Valgrind 3.19 gives up on the compiler's debugging information; the names of functions are kept."""
    binary = f"{scratch}/coterie"
    subprocess.run(["strip", "--strip-debug", "-o", binary, coterie], check=True)
    return binary


def count(coterie):
    """Each part's measures for one operation."""
    with tempfile.TemporaryDirectory() as scratch:
        binary = for_valgrind(coterie, scratch)
        listed = subprocess.run([binary, "parts", "--list"], check=True, capture_output=True, text=True)
        parts = [line.split("\t") for line in listed.stdout.splitlines()]
        # What comes before the loop is in both runs, and so in neither figure.
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            runs = {
                name: [pool.submit(profile, binary, name, times, f"{scratch}/{place}-{times}") for times in (1, 2)]
                for place, (_, name) in enumerate(parts)
            }
            return {name: difference(*(run.result() for run in runs[name]), int(operations)) for operations, name in parts}


def difference(once, twice, operations):
    instructions, *calls = ((more - less) / operations for more, less in zip(twice, once))
    return {"instructions": round(instructions)} | {what: round(each, 1) for what, each in zip(CALLS, calls)}


def profile(binary, name, times, path):
    """Instructions of the loop, and `CALLS` of the whole run."""
    command = [
        "valgrind", "--tool=callgrind", "--collect-atstart=no", "--toggle-collect=*measuredPart*",
        "--compress-strings=no", f"--callgrind-out-file={path}", binary, "parts", "--only", name,
        "--times", str(times),
    ]  # fmt: skip
    # Dictionaries are seeded alike, so that two runs do the same.
    environment = os.environ | {"SWIFT_DETERMINISTIC_HASHING": "1"}
    run = subprocess.run(command, capture_output=True, text=True, env=environment)
    if run.returncode != 0:
        sys.exit(f"{' '.join(command)}\nended with {run.returncode}:\n{run.stderr[-4000:]}")
    text = pathlib.Path(path).read_text()
    # A call's line stands behind the name of what is called.
    calls = (re.findall(rf"^cfn=(?:{names})\ncalls=(\d+)", text, re.MULTILINE) for names in CALLS.values())
    return int(re.search(r"^(?:totals|summary): (\d+)", text, re.MULTILINE).group(1)), *(sum(map(int, each)) for each in calls)


def table(counted, budget):
    width = max(map(len, counted))
    print(f"{'for one operation':<{width}}", *(f"{what:>13}  {'budget':>8}" for what in MEASURES))
    for name, part in counted.items():
        allowed = budget.get(name, {})
        print(f"{name:<{width}}", *(f"{part[what]:>13,}  {allowed.get(what, 0):>8,}" for what in MEASURES))


if __name__ == "__main__":
    main()
