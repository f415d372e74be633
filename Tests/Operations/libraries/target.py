"""What the libraries run against."""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass

from local import Cluster


@dataclass
class Target:
    ports: list[int]
    # None: one redis-server stands for all nodes, and is never killed.
    nodes: Cluster | None
    jobs: int

    def url(self, node: int, database: int = 0) -> str:
        return f"redis://127.0.0.1:{self.ports[node % len(self.ports)]}/{database}"

    @contextlib.contextmanager
    def without(self, node: int) -> Iterator[None]:
        """Kills a node, and starts it again afterwards."""
        if self.nodes:
            self.nodes.run(f"local kill n{node + 1}")
        try:
            yield
        finally:
            if self.nodes:
                self.nodes.run(f"local start n{node + 1}")
