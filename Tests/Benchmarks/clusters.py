"""What the system tells of the machine and its processes, and free ports."""

import contextlib
import os
import platform
import re
import socket
import sys
import time


def beside_host(run):
    """What `run` tells; and `stolenPercent`: for how much of the processors' time something was to run, and the machine's host ran something else."""

    def ticks():
        """proc_stat(5): the eighth is what was stolen, and those behind it are contained in the others."""
        with open("/proc/stat", encoding="utf-8") as file:
            return list(map(int, file.readline().split()[1:9]))

    before, result = ticks(), run()
    passed = [now - was for now, was in zip(ticks(), before)]
    return result | {"stolenPercent": 100 * passed[7] / max(sum(passed), 1)}


def resident_bytes(pid):
    with open(f"/proc/{pid}/statm", encoding="utf-8") as file:
        return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def machine():
    with open("/proc/cpuinfo", encoding="utf-8") as file:
        model = re.search(r"model name\s*: (.*)", file.read())
    return {
        "processor": model.group(1) if model else platform.machine(),
        "cores": os.cpu_count(),
        "system": platform.platform(),
    }


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def await_port(port, process):
    while process.poll() is None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=1):
            return
        time.sleep(0.01)
    sys.exit(f"{process.args[0]} did not start")
