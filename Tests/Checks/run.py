"""Behind `make test`, `make soak` and `make bench`: picks checks from the catalog, and runs them with their builds."""

import argparse
import asyncio
import dataclasses
import shlex
import signal
import subprocess
import sys

import catalog
from catalog import Build, Check
from runner import Runner

GROUPS = {"test": catalog.test, "soak": catalog.soak, "bench": catalog.bench}


def is_within(name: str, part: str) -> bool:
    return not part or f"{name}/".startswith(f"{part}/")


def build_command(build: Build) -> list[str]:
    # The runner has already made the earlier builds, and asking SwiftPM again takes many seconds.
    done = [f"--assume-old={earlier.value}" for earlier in list(Build)[1 : list(Build).index(build)]]
    return [catalog.UNPRIVILEGED, "make", "--no-print-directory", *done, build.value]


async def run_swift_tests(runner: Runner, part: str) -> None:
    if not await runner.built(Build.TESTS):
        return
    listed = subprocess.check_output(f"{catalog.SWIFT_TESTS} --list-tests", shell=True, text=True)
    checks = [check for check in catalog.swift_tests(listed.splitlines()) if is_within(check.name, part)]
    if not checks:
        runner.failed.append(f"no Swift test is within {part or 'swift'}")
    await asyncio.gather(*map(runner.run, checks))


async def run(group: str, part: str, flags: str) -> int:
    checks = [check for check in GROUPS[group]() if is_within(check.name, part)]
    has_swift_tests = group == "test" and part.split("/")[0] in ("", "swift")
    if not checks and not has_swift_tests:
        names = " ".join([check.name for check in GROUPS[group]()] + ["swift"] * (group == "test"))
        if part != "list":
            sys.exit(f"make {group} has no part {part}. Its parts: {names}")
        print(names.replace(" ", "\n"))
        return 0
    packages = {name for check in checks for name in check.packages.split()}
    if subprocess.run([f"{catalog.SCRIPTS}/packages", "need", *sorted(packages)]).returncode != 0:
        return 1
    checks = [with_flags(check, flags) for check in checks]

    runner = Runner(build_command)
    if group != "test" or (len(checks) == 1 and not has_swift_tests):
        for check in checks:
            await runner.run(check, alone=True)
    else:
        swift_tests = [run_swift_tests(runner, part)] if has_swift_tests else []
        await asyncio.gather(*swift_tests, *map(runner.run, checks))
    for name in runner.failed:
        print(f"failed: {name}")
    print(f"checks: {runner.passed} passed, {len(runner.failed)} failed")
    return 1 if runner.failed else 0


def with_flags(check: Check, flags: str) -> Check:
    return dataclasses.replace(check, command=f"{check.command} {flags}".rstrip())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("group", choices=GROUPS)
    parser.add_argument("part", help="a check's name, its beginning up to a slash, or empty for all")
    parser.add_argument("flags", nargs=argparse.REMAINDER, help="more options for the check's command")
    options = parser.parse_args()
    # Checks have process groups of their own, which the runner stops on its way out.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        return asyncio.run(run(options.group, options.part, shlex.join(options.flags)))
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
