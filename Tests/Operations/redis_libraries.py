"""Unmodified Python libraries, given only a URL, use three nodes as their Redis."""

import argparse
import sys
import time
import traceback
from pathlib import Path

from libraries import django_site, job_queue, rate_limits, redis_py, workers
from libraries.target import Target
from local import cluster

# Those that kill nodes come last.
CHECKS = [
    redis_py.pipeline,
    redis_py.information,
    redis_py.watch,
    redis_py.lock,
    redis_py.publish,
    rate_limits.strategies,
    rate_limits.flask_limiter,
    django_site.cache,
    django_site.sessions,
    workers.rq,
    workers.celery,
    redis_py.cluster_client,
    job_queue.jobs_under_kills,
]


def run(target: Target, names: list[str]) -> bool:
    """Goes on after a failure, so that one run shows all of them."""
    has_passed = True
    for check in CHECKS:
        if names and check.__name__ not in names:
            continue
        began = time.monotonic()
        try:
            check(target)
            print(f"ok  {check.__name__}: {time.monotonic() - began:.1f} s", flush=True)
        except Exception:
            has_passed = False
            print(f"FAILED  {check.__name__}\n{traceback.format_exc(limit=-6)}", flush=True)
    return has_passed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("coterie", type=Path)
    parser.add_argument("--only", nargs="+", default=[], choices=[check.__name__ for check in CHECKS])
    parser.add_argument("--jobs", type=int, default=10_000)
    parser.add_argument("--redis-port", type=int, help="check the checks: use this scratch redis-server, and empty it")
    options = parser.parse_args()
    if options.redis_port:
        sys.exit(not run(Target([options.redis_port] * 3, None, options.jobs), options.only))
    with cluster(options.coterie, 3) as nodes:
        sys.exit(not run(Target(nodes.ports("redis"), nodes, options.jobs), options.only))


if __name__ == "__main__":
    main()
