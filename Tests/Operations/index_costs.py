"""The time of index queries among many records on five nodes, and the records that the nodes read for them."""

import argparse
import json
import statistics
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from local import Cluster, cluster, http, wait

HITS, QUERIES = 10, 21
BUCKET = "/buckets/people"


class Costs:
    def __init__(self, ports: list[int]) -> None:
        self.ports = ports

    def get(self, path: str, node: int = 0) -> dict[str, Any]:
        status, text = http(self.ports[node], path)
        assert status == 200, f"{path}: {status} {text}"
        return dict(json.loads(text))

    def total(self, section: str, name: str) -> int:
        """Of a figure in the status of all nodes."""
        return sum(self.get("/stats", node)["coterie"]["status"][section][name] for node in range(len(self.ports)))

    def report(self, what: str, ask: Callable[[int], int], times: int = 1) -> None:
        """`ask` returns how many keys it has found. The figures are those of one call."""
        before, seconds, found = self.total("counters", "listed_records"), [], 0
        for number in range(times):
            began = time.monotonic()
            found += ask(number)
            seconds.append(time.monotonic() - began)
        read = self.total("counters", "listed_records") - before
        print(
            f"{what:44} {found // times:>10,} {read // times:>13,} {1000 * statistics.median(seconds):>12,.1f}",
            flush=True,
        )

    def page_through(self, index: str, size: int, expected: int) -> int:
        keys: list[str] = []
        page = self.get(f"{BUCKET}/index/{index}?max_results={size}")
        while True:
            keys += page["keys"]
            if "continuation" not in page:
                break
            page = self.get(f"{BUCKET}/index/{index}?max_results={size}&continuation={page['continuation']}")
        assert len(keys) == len(set(keys)) == expected, f"{index}: {len(keys)} keys, {len(set(keys))} of them distinct"
        return len(keys)


def load(nodes: Cluster, records: int) -> None:
    """Each term belongs to ten keys that lie far apart."""
    with (nodes.folder / "people.jsonl").open("w") as file:
        for number in range(records):
            terms = [{"name": "team_int", "value": str(number % (records // HITS))}]
            print(json.dumps({"key": f"k{number:09}", "value": "v" * 100, "indexes": terms}), file=file)
    print(nodes.run("import people people.jsonl").splitlines()[-1], flush=True)


def measure(costs: Costs, records: int, size: int) -> None:
    teams = records // HITS

    def ten_hits(number: int) -> int:
        keys = costs.get(f"{BUCKET}/index/team_int/{number * 7919 % teams}")["keys"]
        assert len(keys) == HITS, keys
        return HITS

    print(f"{'':44} {'keys':>10} {'records read':>13} {'ms':>12}")
    costs.report("one term", ten_hits, QUERIES)
    for name, index in [("team_int", f"team_int/0/{teams}"), ("$key", "$key/k/l"), ("$bucket", "$bucket/_")]:

        def first_page(_: int, index: str = index) -> int:
            return len(costs.get(f"{BUCKET}/index/{index}?max_results=100")["keys"])

        def all_pages(_: int, index: str = index) -> int:
            return costs.page_through(index, size, records)

        costs.report(f"{name}: a page of 100", first_page, QUERIES)
        costs.report(f"{name}: all, in pages of {size:,}", all_pages)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("coterie", type=Path)
    parser.add_argument("--records", type=int, default=1_000_000, help="rounded down to a multiple of ten")
    parser.add_argument("--page", type=int, default=1_000, help="the size of the pages through all records")
    parser.add_argument("--flags", default="", help="for `coterie local up`")
    options = parser.parse_args()
    if options.records < HITS or options.page < 1:
        parser.error(f"--records must be {HITS} or more, and --page 1 or more")
    records = options.records // HITS * HITS
    with cluster(options.coterie, 5, options.flags) as nodes:
        costs = Costs(nodes.ports("http"))
        load(nodes, records)
        wait("all replicas have the records", lambda: costs.total("storage", "keys") >= 3 * records)
        measure(costs, records, options.page)


if __name__ == "__main__":
    main()
