"""Jobs go through a list while the nodes are killed in turn. No job is delivered twice, and none is lost unseen."""

import itertools
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import redis
from libraries.target import Target
from local import wait
from redis.backoff import NoBackoff
from redis.retry import Retry

KEY = "jobs-under-kills"
PRODUCERS, CONSUMERS = 6, 6


class Client:
    """Sends each command once, and moves on to the next node after a failure."""

    def __init__(self, target: Target, node: int) -> None:
        self.target, self.node = target, node
        self.connection: redis.Redis | None = None
        # Commands that were sent, and whose outcome is not known.
        self.in_doubt = 0

    def send(self, *words: object) -> Any:
        """None after a failure."""
        is_sent = False
        try:
            if not self.connection:
                url, never = self.target.url(self.node, 1), Retry(NoBackoff(), 0)
                self.connection = redis.Redis.from_url(url, retry=never, socket_timeout=30)
                self.connection.ping()
            is_sent = True
            return self.connection.execute_command(*words)
        except redis.RedisError:
            self.in_doubt += is_sent
            self.connection, self.node = None, self.node + 1
            time.sleep(0.1)
            return None


class Run:
    def __init__(self, target: Target) -> None:
        self.target = target
        self.numbers = itertools.count()
        self.acknowledged: list[int] = []
        self.delivered: list[int] = []
        # The producers wait here, so that the kills are spread over the jobs on a machine of any speed.
        self.allowed = 0
        self.is_over = threading.Event()

    def produce(self, client: Client) -> None:
        while not self.is_over.is_set():
            if len(self.acknowledged) >= self.allowed:
                time.sleep(0.01)
            elif client.send("RPUSH", KEY, number := next(self.numbers)):
                self.acknowledged.append(number)

    def consume(self, client: Client) -> None:
        while not self.is_over.is_set():
            if popped := client.send("BLPOP", KEY, 1):
                self.delivered.append(int(popped[1]))

    def has_delivered(self, count: int, lost: Callable[[], int]) -> Callable[[], bool]:
        return lambda: len(self.acknowledged) >= count and len(self.delivered) + lost() >= count * 0.9

    def kill_in_turn(self, lost: Callable[[], int]) -> None:
        for node in range(3):
            begin, end = (self.target.jobs * share // 3 for share in (node, node + 1))
            self.allowed = end
            wait(f"jobs flow before n{node + 1} is killed", self.has_delivered(begin + (end - begin) // 4, lost))
            with self.target.without(node):
                wait(f"jobs flow without n{node + 1}", self.has_delivered(begin + (end - begin) * 3 // 4, lost))
        wait("all jobs are acknowledged", lambda: len(self.acknowledged) >= self.target.jobs)


def jobs_under_kills(target: Target) -> None:
    run, consumers = Run(target), [Client(target, n) for n in range(CONSUMERS)]

    def lost_replies() -> int:
        return sum(client.in_doubt for client in consumers)

    with ThreadPoolExecutor(PRODUCERS + CONSUMERS) as pool:
        threads = [pool.submit(run.produce, Client(target, n)) for n in range(PRODUCERS)]
        threads += [pool.submit(run.consume, client) for client in consumers]
        try:
            run.kill_in_turn(lost_replies)
        finally:
            run.is_over.set()
    for thread in threads:
        thread.result()
    queued = [int(job) for job in redis.Redis.from_url(target.url(0, 1)).lrange(KEY, 0, -1)]
    seen = Counter(run.delivered + queued)
    twice, missing = [job for job, count in seen.items() if count > 1], set(run.acknowledged) - set(seen)
    print(
        f"    {len(run.acknowledged):,} acknowledged, {len(run.delivered):,} delivered, {len(queued):,} queued, "
        f"{len(missing)} missing, {lost_replies()} pops without a reply"
    )
    assert not twice, f"these jobs came twice: {twice[:20]}"
    assert len(missing) <= lost_replies(), f"no lost reply explains all of these: {sorted(missing)[:20]}"
