"""The gate of `make parts`, on made-up counts."""

import unittest

import parts


def get(**figures: float) -> parts.Figures:
    return {"GET": figures}


class ComparisonTests(unittest.TestCase):
    def test_two_percent_above_the_budget_pass_and_more_fail(self) -> None:
        budget = get(instructions=10_000, records=0)
        self.assertEqual(parts.objections(budget, get(instructions=5_000, records=0)), [])
        self.assertEqual(parts.objections(budget, get(instructions=10_200, records=0)), [])
        self.assertEqual(
            parts.objections(budget, get(instructions=10_201, records=0)),
            ["GET: 10,201 instructions exceed the budget of 10,000 by over 2%"],
        )

    def test_a_loop_without_nodes_may_be_a_tenth_above_its_budget(self) -> None:
        budget = {"merge": {"instructions": 10_000}}
        self.assertEqual(parts.objections(budget, {"merge": {"instructions": 11_000}}), [])
        self.assertEqual(len(parts.objections(budget, {"merge": {"instructions": 11_002}})), 1)

    def test_small_figures_are_held_as_tightly(self) -> None:
        budget = get(allocations=3, records=0)
        self.assertEqual(parts.objections(budget, get(allocations=3.05, records=0.01)), [])
        self.assertEqual(len(parts.objections(budget, get(allocations=3.2, records=0.1))), 2)

    def test_a_count_without_a_budget_fails(self) -> None:
        for budget in ({}, get()):
            self.assertEqual(parts.objections(budget, get(instructions=1)), ["GET: no budget for instructions"])

    def test_a_budget_without_a_count_fails(self) -> None:
        self.assertEqual(parts.objections(get(records=1), {}), ["GET: has a budget, and was not counted"])
        self.assertEqual(len(parts.objections(get(records=1), get())), 1)


class RenewalTests(unittest.TestCase):
    def test_each_figure_is_lowered_and_none_is_raised(self) -> None:
        counted = get(instructions=90, records=4)
        budget = parts.renewed(get(instructions=100, records=3), counted, keeping={})
        self.assertEqual(budget, get(instructions=90, records=3))
        self.assertEqual(len(parts.objections(budget, counted)), 1)

    def test_missing_figures_are_added_and_former_parts_removed(self) -> None:
        counted = get(instructions=90) | {"SET": {"instructions": 200}}
        self.assertEqual(parts.renewed(get() | {"former": {"instructions": 1}}, counted, keeping={}), counted)

    def test_a_part_that_was_skipped_keeps_its_budget_and_its_place(self) -> None:
        skipped = {"SET": {"instructions": 200}}
        budget = parts.renewed(get(instructions=100) | skipped, get(instructions=90), keeping=skipped)
        self.assertEqual(list(budget.items()), [("GET", {"instructions": 90}), ("SET", {"instructions": 200})])


class ProfileTests(unittest.TestCase):
    PROFILE = (
        "desc: Trigger: Client Request: GET\n"
        "fn=serve\n0x10 0 5\ncfn=malloc\ncalls=9 0x20 0\n0x14 0 14\n\n"
        "fn=malloc\n0x20 0 7\n0x24 0 7\n\n"
        "fn=malloc_usable_size\n0x30 0 3\n\n"
        "totals: 22\n"
    )

    def test_calls_are_counted_by_their_first_instruction(self) -> None:
        sums = parts.read_profile(self.PROFILE, "GET")
        self.assertEqual(sums, {"instructions": 22, "allocations": 7, "references": 0})

    def test_an_empty_profile_or_that_of_another_part_is_refused(self) -> None:
        for text, name in ((self.PROFILE, "SET"), (self.PROFILE.replace("totals: 22", "totals: 0"), "GET")):
            with self.assertRaises(SystemExit):
                parts.read_profile(text, name)
