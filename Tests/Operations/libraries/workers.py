"""RQ and Celery on database 1. Their workers are processes, and use other nodes than the producer."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import redis
from celery import chord
from libraries import tasks
from libraries.target import Target
from local import wait
from rq import Queue


@contextlib.contextmanager
def worker(line: str) -> Iterator[Callable[[], bool]]:
    """Yields a check that the worker still runs. Its output is shown if anything fails."""
    with tempfile.TemporaryFile("w+") as log:
        command, folder = [sys.executable, "-m", *line.split()], Path(__file__).parents[1]
        process = subprocess.Popen(command, cwd=folder, stdout=log, stderr=log, start_new_session=True)

        def is_running() -> bool:
            assert process.poll() is None, f"{line} has ended"
            return True

        try:
            yield is_running
        except Exception:
            log.seek(0)
            print(log.read()[-3000:])
            raise
        finally:
            # With its children. RQ's own shutdown can hang, also on Redis.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def rq(target: Target) -> None:
    queue = Queue(connection=redis.Redis.from_url(target.url(0, 1)))
    with worker(f"rq.cli worker --url {target.url(1, 1)}") as is_running:
        failing = queue.enqueue(tasks.square, "no number")
        jobs = [queue.enqueue(tasks.square, n) for n in range(5)]
        jobs.append(queue.enqueue(tasks.square, 5, depends_on=jobs[-1]))
        wait("RQ's jobs are done", lambda: is_running() and all(job.is_finished for job in jobs))
        assert [job.result for job in jobs] == [n * n for n in range(6)]
        assert queue.failed_job_registry.get_job_ids() == [failing.id] and queue.count == 0


def celery(target: Target) -> None:
    tasks.app.conf.update(broker_url=target.url(0, 1), result_backend=target.url(0, 1))
    urls = f"--broker {target.url(1, 1)} --result-backend {target.url(2, 1)}"
    with worker(f"celery --app libraries.tasks {urls} worker --concurrency 2"):
        results = [tasks.invert.delay(n) for n in range(1, 21)]
        assert [result.get(timeout=60) for result in results] == [1 / n for n in range(1, 21)]
        assert isinstance(tasks.invert.delay(0).get(timeout=60, propagate=False), ZeroDivisionError)
        assert tasks.invert.apply_async([2], countdown=1).get(timeout=60) == 0.5
        assert chord(tasks.invert.s(n) for n in (1, 2, 4))(tasks.total.s()).get(timeout=60) == 1.75
        assert len(tasks.app.control.ping(timeout=30, limit=1)) == 1
    # A result that is collected later would unsubscribe at a node that a later check has killed.
    results.clear()
    tasks.app.close()
