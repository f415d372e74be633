#!/usr/bin/env python3
"""The functions that a node runs from its launch until it is idle: `make start-order`.

They are a tenth of the program, and lie all over it. The system brings in 64 KiB or more around each, so the linker is told to lay them
side by side. What runs often has a place of its own already, by the profile, and is left out.
"""

import argparse
import os
import pathlib
import subprocess
import tempfile
import time

from clusters import cluster
from parts import for_valgrind

# Long enough for each of an idle node's timers but the rarest.
IDLE_SECONDS = 3


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--coterie", required=True, help="the optimised binary")
    parser.add_argument("--into", required=True, type=pathlib.Path, help="the file for their names")
    options = parser.parse_args()
    names = sorted(functions_run(options.coterie) & infrequent_functions(options.coterie))
    options.into.write_text("".join(f"{line}\n" for line in ["# Written by make start-order.", *names]))
    print(f"{len(names):,} functions: {options.into}")


def functions_run(coterie):
    """By any of three new nodes."""
    with tempfile.TemporaryDirectory() as scratch:
        traced = pathlib.Path(scratch, "traced")
        flags = f"-q --trace-children=yes --tool=callgrind --compress-strings=no --demangle=no --callgrind-out-file={scratch}/%p.calls"
        traced.write_text(f'#!/bin/sh\nexec valgrind {flags} {for_valgrind(coterie, scratch)} "$@"\n')
        os.chmod(traced, 0o755)
        with cluster(traced, f"{scratch}/cluster", nodes=3) as nodes:
            time.sleep(IDLE_SECONDS)
        lines = [line for pid in nodes.pids for line in pathlib.Path(scratch, f"{pid}.calls").read_text().splitlines()]
    # A function that calls itself has the depth behind an apostrophe.
    return {line.removeprefix("fn=").partition("'")[0] for line in lines if line.startswith("fn=")}


def infrequent_functions(coterie):
    table = subprocess.run(["nm", "--format=sysv", coterie], check=True, capture_output=True, text=True).stdout
    rows = [[cell.strip() for cell in line.split("|")] for line in table.splitlines()]
    return {row[0] for row in rows if row[-1:] in ([".text"], [".text.unlikely"])}


if __name__ == "__main__":
    main()
