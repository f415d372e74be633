"""What `make test`, `make soak` and `make bench` run. The Makefile passes the paths and sizes in the environment."""

import os
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum, auto

PRODUCTS = os.environ["PRODUCTS"]
COTERIE = f"{PRODUCTS}/release/coterie"
DEV = f"{COTERIE}-dev"
SWIFT_TESTS = os.environ["SWIFT_TESTS"]
FIRST_SEED = int(os.environ["FROM"])
SEEDS_FACTOR = int(os.environ["SEEDS"])

SCRIPTS = "Tests/Scripts"
UNPRIVILEGED = f"{SCRIPTS}/unprivileged"
OPERATION = f"{UNPRIVILEGED} python3 Tests/Operations"
MAKE_BUILT = "make --no-print-directory --assume-old=release"


class Build(Enum):
    """The make target that a check waits for. Each includes the one before."""

    NOTHING = ""
    RELEASE = "release"
    DEV = "dev"
    TESTS = "test-build"


class Kind(Enum):
    COMPUTES = auto()
    # For sockets, processes or disks.
    WAITS = auto()
    # Also installs from PyPI, and so needs the machine's network.
    FETCHES = auto()


@dataclass(frozen=True)
class Check:
    name: str
    command: str
    kind: Kind = Kind.WAITS
    build: Build = Build.RELEASE
    # System packages, by their names in Debian.
    packages: str = ""


def scenarios(name: str, *files: str, packages: str = "") -> Check:
    """Plays files under Scenarios on real processes. FLAGS="--set NAME=VALUE" changes their parameters."""
    paths = " ".join(f"Scenarios/{file}.yaml" for file in files)
    return Check(name, f"{UNPRIVILEGED} {COTERIE} scenario run {paths} --on processes", packages=packages)


# Many sessions at nodes that are slow to wake, so that writes travel in batches.
BATCHES = "--with 'wake=2000 sessions=24 keys=40 mix=get,blindPut,put,update,delete'"
# The FixedSwarm with the same options has the number of seeds.
SWARMS = {
    "plain": "",
    "layouts": "--layouts",
    "members": "--layouts --members",
    "small-disks": "--small-disks",
    "bad-disks": "--two-bad-disks",
    "bad-disks-layouts": "--two-bad-disks --layouts",
    "embedded": "--embedded",
    "embedded-layouts": "--embedded --layouts",
    "batches": BATCHES,
    "batches-layouts": f"{BATCHES} --layouts",
    "ordered": "--ordered",
    "ordered-layouts": "--ordered --layouts",
    "ordered-members": "--ordered --layouts --members",
    "ordered-bad-disks": "--ordered --two-bad-disks",
    "ordered-small-disks": "--ordered --small-disks",
    "transactions": "--transactions",
    "transactions-members": "--transactions --layouts --members",
}
LONG_SWARMS = {
    "plain": "",
    "layouts": "--layouts",
    "members": "--layouts --members",
    "embedded": "--embedded --layouts --members",
    "bad-disks": "--two-bad-disks --layouts",
    "batches": f"{BATCHES} --layouts --members",
    "one-replica": "--layouts --members --with 'replicas=1 operations=100'",
    "ordered": "--ordered",
    "ordered-members": "--ordered --layouts --members",
    "ordered-bad-disks": "--ordered --two-bad-disks --layouts",
    "transactions": "--transactions",
    "transactions-members": "--transactions --layouts --members",
}

# The tests of these modules wait, and run one at a time in their process. All others compute.
WAITING_MODULES = {"Transport", "HTTP", "Client", "Server", "DataCommand", "FileDisk", "CommandLine"}


def swift_tests(identifiers: Iterable[str]) -> list[Check]:
    """One process for each module. The command line's suites start clusters, so each of those gets its own."""
    checks = {}
    for identifier in identifiers:
        target, _, rest = identifier.partition(".")
        module = target.removeprefix("Coterie").removesuffix("Tests")
        name, pattern = module, f"^{target}[.]"
        if module == "CommandLine":
            suite = rest.split("/")[0].split("(")[0]
            name, pattern = f"{module}/{suite}", f"{pattern}{suite}[/(]"
        waits = module in WAITING_MODULES
        command = f"{UNPRIVILEGED} {SWIFT_TESTS} --filter '{pattern}'" + (" --no-parallel" if waits else "")
        checks[name] = Check(f"swift/{name}", command, Kind.WAITS if waits else Kind.COMPUTES, Build.TESTS)
    return list(checks.values())


def simulator() -> list[Check]:
    runs = {
        "digests": "digests --compare Tests/Lab/Simulation/digests.txt",
        "canaries": "canaries",
        "laws": f"laws --from {FIRST_SEED}",
    }
    for name, options in SWARMS.items():
        runs[name] = f"swarm --from {FIRST_SEED} --fixed {SEEDS_FACTOR} {options}"
    return [Check(f"sim/{name}", f"{COTERIE} sim {words}", Kind.COMPUTES) for name, words in runs.items()]


def test() -> list[Check]:
    """All but the Swift tests, which are listed once they are built."""
    harness = "cd Tests/Benchmarks && python3 -m unittest matrix.test_figures"
    checks = [
        Check("lint", f"{MAKE_BUILT} lint", Kind.FETCHES, Build.NOTHING),
        Check("bench-harness", harness, build=Build.NOTHING),
        Check("parts-harness", "cd Tests/Benchmarks && python3 -m unittest test_parts", build=Build.NOTHING),
        Check("runner", "cd Tests/Checks && python3 -m unittest test_run", build=Build.NOTHING),
        Check("demo", f"{MAKE_BUILT} demo"),
        Check("scenarios", f"{UNPRIVILEGED} {COTERIE} scenario run Scenarios --on processes"),
        scenarios("backup", "Operations/Backup", "Operations/BackupOfHints"),
        scenarios("feed", "Operations/Feed"),
        Check("alerts", f"{OPERATION}/alerts.py {COTERIE}", packages="redis-tools prometheus"),
        Check("clients/redis-tools", f"{SCRIPTS}/redis-tools {COTERIE} 20000", packages="redis-tools"),
        scenarios("clients/simultaneous", "Operations/SimultaneousCommands"),
        Check("clients/redis-differential", f"{SCRIPTS}/redis-differential {COTERIE}", packages="redis-server"),
        Check(
            "clients/redis-libraries",
            f"{SCRIPTS}/redis-libraries {COTERIE} {PRODUCTS}/redis-libraries",
            Kind.FETCHES,
            packages="python3-venv",
        ),
        Check(
            "clients/riak",
            f"{SCRIPTS}/riak-client {COTERIE} {PRODUCTS}/riak-client",
            Kind.FETCHES,
            packages="python3-venv",
        ),
        *simulator(),
    ]
    if sys.platform != "linux":
        return checks
    return checks + [
        Check(
            "clients/secure-hosts",
            f"{SCRIPTS}/secure-hosts {COTERIE} {PRODUCTS}/riak-client",
            Kind.FETCHES,
            packages="redis-tools curl openssl python3-venv iproute2",
        ),
        Check(
            "package",
            f"{MAKE_BUILT} package && {SCRIPTS}/check-package {PRODUCTS}/packages",
            packages="binutils dpkg-dev",
        ),
        Check("parts", f"python3 Tests/Benchmarks/parts.py --program {DEV}", Kind.COMPUTES, Build.DEV, "valgrind"),
    ]


def soak() -> list[Check]:
    tests = f"{UNPRIVILEGED} {SWIFT_TESTS} --no-parallel"
    swarm = f"{COTERIE} sim swarm --from {FIRST_SEED} --minutes {os.environ['MINUTES']}"
    old = os.environ.get("OLD_COTERIE", f"{PRODUCTS}/34e66da1/coterie")
    build_old = f"[ -x {old} ] || {SCRIPTS}/build-commit 34e66da1 {os.path.dirname(old)} swift build"
    return [
        Check("tests", f"COTERIE_SEEDS=200 COTERIE_CRASH_ROUNDS=1000 {tests}", build=Build.TESTS),
        Check("connections", f"COTERIE_CONNECTIONS=10000 {tests} --filter HostileClientTests", build=Build.TESTS),
        Check("scenarios", f"{COTERIE} scenario run Scenarios --seeds 10"),
        *(Check(f"sim/{name}", f"{swarm} {options}") for name, options in LONG_SWARMS.items()),
        Check("demo", f"{COTERIE} demo --keys 100000 --seconds 60"),
        scenarios("deletes", "Operations/Deletes"),
        scenarios("trouble", "Operations/Trouble"),
        Check("contexts/model", "python3 Tests/Models/retirement.py", build=Build.NOTHING),
        scenarios("contexts/nodes", "Operations/Contexts"),
        Check("upgrade", f"{build_old}; python3 Tests/StoredData/upgrade.py {old} {COTERIE}"),
        *(check for check in bench() if check.name in ("one-winner", "catch-up", "restarts")),
    ]


def bench() -> list[Check]:
    return [
        Check("matrix", f"python3 Tests/Benchmarks/bench.py --coterie {COTERIE} --generator {DEV}", build=Build.DEV),
        scenarios("scale", "Measurements/Scale/Loads", "Measurements/Scale/Commands", packages="redis-tools"),
        scenarios("one-winner", "Operations/OneWinner"),
        scenarios("restarts", "Operations/Restarts"),
        scenarios("tls-cost", "Measurements/TLSCost", packages="redis-tools"),
        scenarios("rebalance", "Measurements/Rebalance"),
        scenarios("catch-up", "Measurements/CatchUp"),
        scenarios("collections", "Measurements/Collections"),
        scenarios("collection-costs", "Measurements/CollectionCosts"),
        scenarios("index-costs", "Measurements/IndexCosts"),
        scenarios("backup", "Measurements/Backup"),
        scenarios("zones", "Measurements/Zones"),
    ]
