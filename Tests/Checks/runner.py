"""Runs checks side by side, each as soon as its build is done and a place of its kind is free."""

import asyncio
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

from catalog import Build, Check, Kind

CORES = os.cpu_count() or 1
# A check that hangs must still show its output.
TIMEOUT_SECONDS = 3600


def usable(prefix: list[str]) -> list[str]:
    """The prefix of a command line if this machine allows it, otherwise nothing."""
    try:
        return prefix if subprocess.run([*prefix, "true"], capture_output=True).returncode == 0 else []
    except FileNotFoundError:
        return []


class Runner:
    def __init__(self, build: Callable[[Build], Sequence[str]]) -> None:
        """`build` gives the command line of a build."""
        self._build_command = build
        self._builds: dict[Build, asyncio.Task[bool]] = {}
        # In a network namespace, no other check can take a port, not even that of a node which has just been killed.
        as_user = [] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"]
        with_loopback = 'ip link set lo up && exec setpriv --ambient-caps=-all "$@"'
        self._own_network = usable(["unshare", "--net", *as_user, "sh", "-c", with_loopback, "-"])
        self._when_idle = usable(["chrt", "--idle", "0"]) or ["nice"]
        shared_network = asyncio.Semaphore(1)
        self._places = {
            Kind.COMPUTES: asyncio.Semaphore(CORES),
            Kind.WAITS: asyncio.Semaphore(CORES + 1) if self._own_network else shared_network,
            Kind.FETCHES: shared_network,
        }
        self._began = time.monotonic()
        self.passed = 0
        self.failed: list[str] = []

    async def built(self, build: Build) -> bool:
        if build is Build.NOTHING:
            return True
        if build not in self._builds:
            self._builds[build] = asyncio.create_task(self._build(build))
        return await self._builds[build]

    async def run(self, check: Check, alone: bool = False) -> None:
        """A check that runs alone shows its output as it comes. Any other shows it only if it fails."""
        if not await self.built(check.build):
            return
        command = ["bash", "-euo", "pipefail", "-c", check.command]
        if alone:
            print(f"=== {check.name}: {check.command}", flush=True)
            await self._execute(check.name, command, shows_output=True)
            return
        if check.kind is not Kind.FETCHES:
            command = self._own_network + command
        if check.kind is Kind.COMPUTES:
            command = self._when_idle + command
            # Waiting checks cannot start before their build, so builds come first. Computing then fills their pauses.
            await asyncio.gather(*self._builds.values())
        async with self._places[check.kind]:
            await self._execute(check.name, command, shows_output=False)

    async def _build(self, build: Build) -> bool:
        # SwiftPM runs one build in a folder at a time.
        order = list(Build)
        if not await self.built(order[order.index(build) - 1]):
            return False
        # Checks on real clusters run beside the later builds, and must not be starved.
        prefix = [] if build is Build.RELEASE else self._when_idle
        return await self._execute(f"make {build.value}", [*prefix, *self._build_command(build)], shows_output=True)

    async def _execute(self, name: str, command: list[str], shows_output: bool) -> bool:
        began = time.monotonic()
        # A file, since nodes that a check leaves behind would hold a pipe open.
        with tempfile.TemporaryFile("w+", errors="replace") as log:
            output = None if shows_output else log
            process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, preexec_fn=os.setpgrp
            )
            try:
                while process.poll() is None and (shows_output or time.monotonic() - began < TIMEOUT_SECONDS):
                    await asyncio.sleep(0.1)
            finally:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.killpg(process.pid, signal.SIGTERM)
            log.seek(0)
            return self._report(name, process.returncode, time.monotonic() - began, log.read())

    def _report(self, name: str, status: int | None, seconds: float, output: str) -> bool:
        minutes, rest = divmod(round(time.monotonic() - self._began), 60)
        head = f"{minutes:3}:{rest:02}  {'ok' if status == 0 else 'FAILED':6} {seconds:4.0f} s  {name}"
        if status == 0:
            self.passed += 1
            last_line = output.strip().rpartition("\n")[2]
            print(f"{head:60} {last_line[:100]}".rstrip())
        else:
            self.failed.append(name)
            ending = "timed out" if status is None else f"exit code {status}"
            print(f"{head}: {ending}\n{output}\n--- end of {name}")
        sys.stdout.flush()
        return status == 0
