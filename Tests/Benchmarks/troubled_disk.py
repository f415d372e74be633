"""Fsyncs of real nodes that take 100 ms, hang or fail."""

import contextlib
import os
import pathlib
import subprocess
import tempfile

KINDS = ("slow", "hanging", "failing")


@contextlib.contextmanager
def troubled_disks():
    """Gives the environment to start nodes in, and `trouble(pid, kind)`, within which a node's fsyncs are of that kind."""
    with tempfile.TemporaryDirectory() as scratch:
        library = f"{scratch}/troubled_disk.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_suffix(".c")], check=True)

        @contextlib.contextmanager
        def trouble(pid, kind):
            switch = pathlib.Path(scratch, f"{pid}.{kind}")
            switch.touch()
            try:
                yield
            finally:
                switch.unlink()

        yield os.environ | {"LD_PRELOAD": library, "DISK_TROUBLE": scratch}, trouble
