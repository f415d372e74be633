"""The resident memory of a node: idle, and for each million small keys."""

import time
from statistics import median

from clusters import resident_bytes

from .servers import Servers
from .side import Side
from .value_workloads import set_value
from .workload import Data, Size

# A node gives back the memory of finished requests after some seconds.
REST_SECONDS = 10


def memory(generator: str, servers: Servers, keys: int) -> dict[str, float]:
    """Takes a new cluster of three, in which each node holds every key.

    The growth is measured from a quarter of the keys to all of them, which leaves out the caches of fixed size.
    """
    side = Side(generator, servers)

    def megabytes(more_keys: int) -> float:
        if more_keys:
            side.fill(Data(Size(more_keys), "keys", set_value), "redis")
        time.sleep(REST_SECONDS if more_keys else 2)
        return median(map(resident_bytes, servers.pids)) / 1e6

    rest = keys - keys // 4
    idle, few, many = megabytes(0), megabytes(keys // 4), megabytes(rest)
    return {"keys": keys, "idleMB": idle, "quarterMB": few, "fullMB": many, "perMillionMB": (many - few) / rest * 1e6}
