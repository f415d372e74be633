"""What a workload is, and the lines that it gives."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from .operations import Operation

PIPELINE = 16
# The client "cluster" speaks Redis' protocol, and sends each key to the node that CLUSTER SLOTS names.
PROTOCOL_OF = {"redis": "redis", "cluster": "redis", "native": "native", "riak": "riak", "http": "http"}


@dataclass(frozen=True)
class Size:
    keys: int = 1
    elements: int = 1
    bytes: int = 100

    @property
    def value(self) -> str:
        return "v" * self.bytes


Operations = Callable[[Size], list[Operation]]


@dataclass(frozen=True, eq=False)
class Data:
    """Keys that workloads share."""

    size: Size
    # The field of `size` that --tenfold multiplies.
    grows: str
    # Each of these runs once on each key, before the first measurement.
    fill: Operations = lambda _: []
    # Whether each run gets new keys, because a run changes their size or leaves work for the background.
    is_fresh: bool = False
    database: int = 0

    def scaled(self, scale: int) -> Size:
        return replace(self.size, **{self.grows: scale * getattr(self.size, self.grows)})


@dataclass(frozen=True, eq=False)
class Workload:
    name: str
    data: Data
    # Each connection sends these in turn.
    operations: Operations
    # The clients that run it without a pipeline, and with one. The first of each also runs on five nodes.
    clients: str = "redis"
    pipelined: str = ""
    # Whether the operations of one turn use the same key.
    shares_key: bool = False
    # Whether the job itself grows with the data's size, as a read of a whole collection does.
    is_linear: bool = False
    # "subscriber" or "watcher": a further client that gets an event for each request.
    listener: str = ""
    # A command that each connection to a Redis port gives first.
    greeting: tuple[str, ...] = ()

    @property
    def kind(self) -> str:
        writes = {form.writes for operation in self.operations(self.data.size) for form in operation.values()}
        return (
            "other"
            if self.listener == "subscriber"
            else "mixed"
            if len(writes) > 1
            else "write"
            if True in writes
            else "read"
        )


@dataclass(frozen=True)
class Line:
    workload: Workload
    pipeline: int
    client: str
    nodes: int

    @property
    def load(self) -> str:
        return self.workload.name + (", pipelined" if self.pipeline > 1 else "")

    def __str__(self) -> str:
        return f"{self.load} / {self.client} / {self.nodes} nodes"


def lines_of(workload: Workload, node_counts: list[int]) -> Iterator[Line]:
    """The smallest cluster gets every client. Larger ones get the first client, and the cluster-aware one."""
    for pipeline, clients in ((1, workload.clients), (PIPELINE, workload.pipelined)):
        for place, client in enumerate(clients.split()):
            for nodes in node_counts:
                if nodes == min(node_counts) or place == 0 or client == "cluster":
                    yield Line(workload, pipeline, client, nodes)
