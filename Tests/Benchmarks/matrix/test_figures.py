"""Ratios, targets and cliffs, from made-up samples."""

import unittest
from dataclasses import replace

from . import figures
from .replay import Sample
from .rounds import Series
from .value_workloads import GET, SET
from .workload import Line


def rates(*rounds: float) -> Series:
    return Series([Sample(rate, 1e6 / rate, 1, 1) for rate in rounds])


class FiguresTests(unittest.TestCase):
    def test_a_ratio_compares_within_each_round(self) -> None:
        self.assertEqual(figures.ratio(rates(10, 20, 90), rates(5, 40, 45), "per_second"), 2)

    def test_the_means_take_only_their_own_lines(self) -> None:
        results = {
            Line(SET, 1, "redis", 3): {"coterie": rates(400), "valkey": rates(100)},
            Line(SET, 1, "http", 3): {"coterie": rates(100), "valkey": rates(100)},
            Line(SET, 1, "riak", 3): {"coterie": Series(failure="timeout"), "valkey": rates(100)},
            Line(SET, 1, "redis", 5): {"coterie": rates(1), "valkey": rates(100)},
            Line(GET, 1, "native", 3): {"coterie": rates(25), "valkey": rates(100)},
        }
        self.assertEqual(
            [(one["target"], round(one["measured"], 3), one["isMet"]) for one in figures.targets(results, None)],
            [
                ("writes, three nodes, Redis' protocol: geometric mean of 1", 4, True),
                ("writes, three nodes, all protocols: geometric mean of 2", 2, True),
                ("reads, three nodes, all protocols: geometric mean of 1", 0.25, False),
                ("the worst line: GET / native / 3 nodes", 0.25, False),
                ("CPU, HTTP against unpipelined RESP: SET", 4, False),
            ],
        )
        self.assertEqual([one["ratio"] for one in figures.rows(results)], [None, 0.01, 0.25, 1, 4])

    def test_growth_is_a_cliff_only_beyond_that_of_the_job(self) -> None:
        ninefold = {"coterie": rates(900), "tenfold": rates(100)}
        results = {Line(GET, 1, "redis", 3): ninefold, Line(replace(SET, is_linear=True), 1, "redis", 3): ninefold}
        self.assertEqual([one["load"] for one in figures.cliffs(figures.rows(results))], ["GET"])
