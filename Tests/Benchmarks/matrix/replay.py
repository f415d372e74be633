"""Drives `coterie-dev replay`. Its ReplayCommand.swift and TemplateWorkload.swift explain the fields of a plan."""

import base64
import json
import re
import subprocess
from dataclasses import dataclass
from typing import Any

from .operations import CONTEXT, HOLES, Form
from .servers import Servers

HOLE = re.compile("|".join(map(re.escape, HOLES)).encode())


class LoadFailed(Exception):
    """A reply was an error, found nothing, or did not come."""


@dataclass(frozen=True)
class Sample:
    per_second: float
    cpu_microseconds: float
    p99_milliseconds: float
    client_microseconds: float


def template(form: Form) -> dict[str, Any]:
    before, context, after = form.body.partition(CONTEXT.encode())
    body = before + after
    return {
        "bytes": body,
        "holes": [{"offset": hole.start(), "kind": HOLES[hole[0].decode()]} for hole in HOLE.finditer(body)],
        "replies": form.replies,
        "writes": form.writes,
        "contextOffset": len(before) if context else None,
    }


def replay(generator: str, plan: dict[str, Any], servers: Servers) -> tuple[Sample, int]:
    """Also returns the first unused serial number. The CPU time includes the work that follows the last reply."""
    pipe = subprocess.PIPE
    with subprocess.Popen([generator, "replay"], stdin=pipe, stdout=pipe, stderr=pipe, text=True) as process:

        def ask(line: str) -> str:
            print(line, file=process.stdin, flush=True)
            if not (answer := process.stdout.readline()):
                raise LoadFailed(process.stderr.read().strip() or "the load generator ended")
            return answer

        try:
            ask(json.dumps(plan, default=lambda data: base64.b64encode(data).decode()))
            before = servers.cpu_seconds()
            outcome = json.loads(ask(""))
            servers.settle(step=0.015, most_seconds=0.3)
            cpu = servers.cpu_seconds() - before
        finally:
            process.kill()
    count = outcome["requests"]
    sample = Sample(
        count / outcome["seconds"],
        1e6 * cpu / count,
        outcome["p99Milliseconds"],
        1e6 * outcome["clientSeconds"] / count,
    )
    return sample, outcome["nextSerial"]
