"""What a client waits for while others give long commands to the same node. A curve of `make bench PART=scale`."""

import socket
import subprocess
import time

from clusters import cluster
from loads import VALUE_BYTES, Meter, fill_hash, redis_row


def long_commands(options, directory, keys=1_000_000):
    """Rate and processor time are for each key or command; the latency is that of the other client's GET."""
    with cluster(options.coterie, directory, 3) as target:
        redis_row(target, "", keys, f"-P 16 -r 2000000000 SET __rand_int__ {'v' * VALUE_BYTES}")
        fill_hash(target, "hash", 10_000)
        port = target.ports[0]
        cli, four = f"redis-cli -e -p {port}", f"redis-benchmark -p {port} -c 4"
        return [
            beside(target, f"DBSIZE of {keys:,}", keys, f"{cli} DBSIZE"),
            beside(target, "KEYS *", keys, f"{cli} KEYS *"),
            beside(target, "SCAN that finds few", keys, f"{cli} --scan --pattern *12345"),
            beside(target, "4 pipelines of HLEN, 10,000 fields", 1_000, f"{four} -n 1000 -P 250 HLEN hash"),
            beside(target, "4 pipelines of HSET", 4_000, f"{four} -n 4000 -P 1000 -r 10000 HSET hash __rand_int__ w"),
        ]


def beside(target, name, count, command):
    waits = []
    meter = Meter(target)
    with socket.create_connection(("127.0.0.1", target.ports[0])) as client, subprocess.Popen(
        command.split(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as other:
        while not waits or other.poll() is None:
            asked = time.monotonic()
            client.sendall(b"GET none\r\n")
            client.recv(4_096)
            wait = 1_000 * (time.monotonic() - asked)
            # With those that would have come in each millisecond meanwhile (coordinated omission).
            waits += [wait - later for later in range(max(1, int(wait)))]
            time.sleep(0.001)
    return meter.row(f"{name}{' (FAILED)' if other.returncode else ''}: at most {max(waits):,.0f} ms", count, waits)
