"""redis-py on database 0."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import redis
from libraries.target import Target
from local import wait
from redis.client import Pipeline


def connect(target: Target, node: int) -> redis.Redis:
    return redis.Redis.from_url(target.url(node))


def through_each_node(target: Target, work: Callable[[redis.Redis], None]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(work, [connect(target, node) for node in range(3)]))


def pipeline(target: Target) -> None:
    steps = connect(target, 0).pipeline()
    steps.set("{ann}:visits", 1).incr("{ann}:visits").rpush("{ann}:cart", "tea", "milk").expire("{ann}:cart", 60)
    assert steps.execute() == [True, 2, 2, True]
    assert connect(target, 1).lrange("{ann}:cart", 0, -1) == [b"tea", b"milk"]


def information(target: Target) -> None:
    client = connect(target, 0)
    assert client.client_info()["cmd"] == "client|info"
    assert client.ping() and client.info("commandstats")["cmdstat_ping"]["calls"] > 0


def watch(target: Target) -> None:
    with connect(target, 0).pipeline() as steps:
        steps.watch("balance")
        connect(target, 1).set("balance", 0)
        steps.multi()
        steps.set("balance", -1)
        try:
            steps.execute()
        except redis.WatchError:
            pass
    assert connect(target, 2).get("balance") == b"0"

    def add(steps: Pipeline) -> None:
        balance = int(steps.get("balance"))
        steps.multi()
        steps.set("balance", balance + 1)

    def work(client: redis.Redis) -> None:
        for _ in range(20):
            client.transaction(add, "balance")

    through_each_node(target, work)
    assert connect(target, 0).get("balance") == b"60"


def lock(target: Target) -> None:
    held = connect(target, 0).lock("lock", timeout=60)
    assert held.acquire(blocking=False) and held.extend(60) and held.reacquire()
    assert not connect(target, 1).lock("lock").acquire(blocking=False)
    held.release()
    connect(target, 0).set("guarded", 0)

    def work(client: redis.Redis) -> None:
        for _ in range(10):
            with client.lock("lock", timeout=60, sleep=0.01, blocking_timeout=60):
                client.set("guarded", int(client.get("guarded")) + 1)

    through_each_node(target, work)
    assert connect(target, 0).get("guarded") == b"30"


def publish(target: Target) -> None:
    with connect(target, 0).pubsub() as by_name, connect(target, 1).pubsub() as by_pattern:
        by_name.subscribe("news.sport")
        by_pattern.psubscribe("news.*")
        assert [each.get_message(timeout=10)["data"] for each in (by_name, by_pattern)] == [1, 1]
        publisher = connect(target, 2)
        assert [publisher.publish("news.sport", n) for n in range(20)] == [2] * 20
        for each in (by_name, by_pattern):
            assert [int(each.get_message(timeout=10)["data"]) for _ in range(20)] == list(range(20))


def cluster_client(target: Target) -> None:
    if not target.nodes:
        print("    skipped: a single redis-server is no cluster")
        return
    client, keys = redis.RedisCluster.from_url(target.url(0)), [f"spread:{n}" for n in range(60)]
    assert all(client.set(key, key) for key in keys)
    assert {client.get_node_from_key(key).port for key in keys} == {port + 100 for port in target.ports}
    assert client.dbsize(target_nodes=client.PRIMARIES) == connect(target, 0).dbsize()
    assert sorted(client.scan_iter("spread:*")) == sorted(key.encode() for key in keys)

    def reads_all() -> bool:
        try:
            found = [client.get(key) for key in keys]
        except (redis.ConnectionError, redis.TimeoutError, redis.exceptions.ClusterError):
            return False
        assert found == [key.encode() for key in keys]
        return True

    # The node of the URL, so that the client must also find the slots elsewhere.
    with target.without(0):
        wait("RedisCluster finds the other owners", reads_all)
        assert [client.append(key, "!") for key in keys] == [len(key) + 1 for key in keys]
