"""Runs the integration tests that the Python client for Riak brings along (PyPI: riak 2.7.0) against a cluster.

    python run.py PROTOCOL PB_PORT HTTP_PORT [TEST...]      PROTOCOL: pbc or http

Tests that ask for what is different here on purpose, or that are broken in the client, are named below with the reason.
Exit code 1 if any other fails or takes longer than a minute, or if one of these passes: then its line is to go.
"""

import os
import signal
import sys
import time
import unittest

import aliases  # noqa: F401

protocol, pb_port, http_port = sys.argv[1:4]
wanted = sys.argv[4:]

os.environ.update(
    RIAK_TEST_PROTOCOL=protocol, RIAK_TEST_PB_PORT=pb_port, RIAK_TEST_HTTP_PORT=http_port, RUN_BTYPES="1",
    RUN_DATATYPES="1", RUN_CLIENT="1", RUN_KV="1", RUN_INDEXES="1", RUN_RESOLVE="1")

FIXED = "n_val and allow_mult are fixed with the bucket type"
PRECISION = "hll_precision is 12"
DIFFERENT = {
    "test_set_bucket_properties": FIXED, "test_clear_bucket_properties": FIXED, "test_btype_set_props": FIXED,
    "test_counter_requires_allow_mult": FIXED, "test_rw_settings": "rw is no property of its own",
    "test_preflist": "wants nodes named riak@127.0.0.1 or dev1@127.0.0.1",
    "test_dt_hll": PRECISION, "test_fetch_bucket_type_props": PRECISION, "test_set_same_hll_precision": PRECISION,
    "test_index_regex": "term_regex is refused", "test_set_indexes": "asks by MapReduce",
    "test_store_binary_object_from_file_should_use_default_mimetype": "reads a file that the package does not have",
}
# These are not even begun.
LEFT_OUT = {}
if protocol == "http":
    DIFFERENT.pop("test_index_regex")
    LEFT_OUT["test_index_regex"] = "term_regex is refused; the client then waits for ever for a connection that it holds itself"
# These may pass or fail, by the luck of timing.
BY_CHANCE = {"test_pool_close": "wants several connections in the pool, which fast answers do not need"}
SECONDS_EACH = 60


class Result(unittest.TextTestResult):
    """Gives each test a minute, and says which one took it."""

    def startTest(self, test):
        super().startTest(test)
        self.started = time.monotonic()
        signal.alarm(SECONDS_EACH)

    def addError(self, test, error):
        super().addError(test, error)
        if isinstance(error[1], TimeoutError):
            print(self.errors[-1][1], flush=True)

    def stopTest(self, test):
        signal.alarm(0)
        seconds = time.monotonic() - self.started
        if seconds > 5:
            print(f"{name_of(test)} took {seconds:.0f} s", flush=True)
        super().stopTest(test)


def name_of(test):
    return test.id().rpartition(".")[2]


def too_long(signal, frame):
    raise TimeoutError(f"longer than {SECONDS_EACH} s")


signal.signal(signal.SIGALRM, too_long)
suite = unittest.defaultTestLoader.loadTestsFromNames(
    ["riak.tests.test_" + name for name in ("kv", "btypes", "datatypes", "client", "2i")])
cases = [case for module in suite for group in module for case in group if name_of(case) not in LEFT_OUT]
if wanted:
    cases = [case for case in cases if name_of(case) in wanted]
    DIFFERENT = {}
suite = unittest.TestSuite(cases)
result = unittest.TextTestRunner(verbosity=0, resultclass=Result, stream=open(os.devnull, "w")).run(suite)
broken = result.failures + result.errors
failed = {name_of(test) for test, _ in broken}
print(f"{protocol}: {result.testsRun - len(failed) - len(result.skipped)} passed, {len(failed)} differ:")
for name in sorted(failed):
    print(f"  {name}: {DIFFERENT.get(name) or BY_CHANCE.get(name) or 'FAILED'}")
for name, reason in LEFT_OUT.items():
    print(f"  {name}, left out: {reason}")
unexpected = failed - set(DIFFERENT) - set(BY_CHANCE)
for test, trace in broken:
    if name_of(test) in unexpected:
        print(trace)
if unexpected:
    sys.exit("failed without a reason: " + ", ".join(sorted(unexpected)))
if set(DIFFERENT) - failed:
    sys.exit("expected to differ, and passed: " + ", ".join(sorted(set(DIFFERENT) - failed)))
