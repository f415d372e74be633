"""A failure must reach the verdict with its output, and no Swift test may fall between two processes."""

import asyncio
import contextlib
import io
import re
import unittest

from catalog import Build, Check, Kind, swift_tests
from runner import Runner


def outcome(checks: list[Check], build: str = "true") -> tuple[Runner, str]:
    async def run() -> Runner:
        runner = Runner(lambda _: [build])
        await asyncio.gather(*map(runner.run, checks))
        return runner

    with contextlib.redirect_stdout(io.StringIO()) as output:
        return asyncio.run(run()), output.getvalue()


class RunnerTests(unittest.TestCase):
    def test_a_failed_check_shows_its_output_and_the_others_still_run(self) -> None:
        runner, output = outcome(
            [
                Check("bad", "echo first line; echo second line >&2; false | cat", build=Build.NOTHING),
                Check("good", "echo quiet; echo done", Kind.COMPUTES, Build.NOTHING),
            ]
        )
        self.assertEqual((runner.passed, runner.failed), (1, ["bad"]))
        self.assertIn("first line\nsecond line", output)
        self.assertNotIn("quiet", output)

    def test_a_failed_build_fails_once_and_runs_no_check_on_an_old_binary(self) -> None:
        runner, _ = outcome([Check("one", "true"), Check("two", "true", build=Build.TESTS)], build="false")
        self.assertEqual((runner.passed, runner.failed), (0, ["make release"]))

    def test_each_swift_test_is_in_exactly_one_check(self) -> None:
        identifiers = [
            "CoterieClientTests.BucketTests/a()",
            "CoterieClientMachineTests.RandomTests/a(_:)",
            "CoterieCommandLineTests.LabTests/a()",
            "CoterieCommandLineTests.LabTests/Inner/a()",
            "CoterieCommandLineTests.LabTestsToo/a()",
            "CoterieCommandLineTests.outsideOfSuites()",
        ]
        patterns = [check.command.split("'")[1] for check in swift_tests(identifiers)]
        for identifier in identifiers:
            self.assertEqual(sum(bool(re.search(pattern, identifier)) for pattern in patterns), 1, identifier)
