# make run          five nodes and their dashboard, until Ctrl-C; installs what the build needs
# make test         all tests, and the runs of make sim; installs what they need
# make deps         installs what the build needs (WITH="valgrind …" adds tools that other targets ask for)
# make release      the optimised binary, .build/release/coterie
# make install      that binary, completions, a systemd unit and a sample configuration (PREFIX=/usr/local, DESTDIR)
# make package      the same as a tarball and a Debian package, in .build/packages (Linux)
# make dist         those packages with profile-guided optimisation (two more builds)
# make build        the debug build
# make demo         two tours on real clusters, every claim checked
# make lab          quorums measured on five real nodes: lab-results/report.html (LAB_FLAGS)
# make clean        removes build products, never a cluster's data
#
# make dev          the development tools, .build/release/coterie-dev
# make check        lint, imports, house rules, links, and the tests of the benchmark
# make lint         swift-format and ruff, changing nothing
# make format       formats the Swift sources
# make reference    regenerates docs/reference/settings.md and commands.md
# make protobuf     regenerates the code of the .proto files (needs protoc-gen-swift: docs/internals/formats.md)
# make digests      records the digests of simulated runs, after a change of what a run does
#
# make sim          simulated clusters under faults, with seeds from the commit (FROM=n)
# make random       the random tests of single modules with more seeds (SEEDS=n multiplies them)
# make scenario     Scenarios/ on the simulator, and the directed schedules (SEEDS=n)
# make scenario-processes   Scenarios/ on real nodes
# make clients      the next five
# make riak-client  the integration tests of Riak's Python client, also while a node is killed
# make redis-tools  redis-benchmark and redis-cli against three nodes (REDIS_REQUESTS=n)
# make redis-differential   random commands get the replies of a real Redis (DIFFERENTIAL_FLAGS="--seed 2 --count n")
# make redis-libraries   redis-py, Flask-Limiter, Django, RQ and Celery; a queue while nodes are killed (LIBRARIES_FLAGS=--help)
# make secure-hosts three hosts with TLS and passwords, and those clients (network namespaces need root)
# make backup       five nodes under load are saved, destroyed and restored into three (BACKUP_FLAGS="--calm --keys 1000000")
# make contexts     the model of retiring identities, and a context's length over 50 restarts
# make feed         a watcher is restarted while nodes die and join, and ends with the bucket (FEED_FLAGS="--keys 1000000")
# make alerts       a real Prometheus scrapes three nodes, and an alert fires when two die
# make check-package   the Debian package, unpacked outside the checkout, runs the demo
# make upgrade      data written by commit 6e9d7128 goes through docs/operating/upgrade.md (builds it, or OLD_COTERIE=path)
# make fuzz         coverage-guided fuzzers on the parsers, side by side (FUZZ_MINUTES=n, FUZZ_TARGETS="resp json"; Linux)
# make races        real nodes under the thread sanitizer (a build of its own)
# make connections  10,000 idle connections to one node (CONNECTIONS=n)
# make trouble      five nodes under load are killed, halted and partitioned
# make one-winner   races of ordered commands on three and five nodes; order numbers under kills (ONE_WINNER_FLAGS=--help)
# make restarts     a rolling restart, compared with one Redis server (RESTARTS_FLAGS=--help)
# make deletes      a million deletes, and what they leave on disk
# make soak         many hours of seeds, kills and keys (MINUTES=n for each swarm)
#
# make bench        every feature and protocol beside a durable Valkey, worst first (BENCH_FLAGS=--help; Linux)
# make tls-cost     SET and GET with TLS and a login, against the same without
# make scale        speed against values, clients, nodes, keys and faults (SCALE_FLAGS="--keys 10000000")
# make parts        instructions, allocations and references against their budget (PARTS_FLAGS=--renew)
# make rebalance    five nodes grow to eight and shrink to four under load (KEYS=n, KILL=, REBALANCE_FLAGS=--hold)
# make catch-up     time and bytes until a returning node has what it missed (PRESENT=n, CHANGED=n)
# make collections  the cost of adding to large sets, and the sizes of counters, sets and maps
# make collection-costs   requests about a million elements, against ten (COSTS_FLAGS="--elements 100000")
# make index-costs  index queries and paging among a million records (COSTS_FLAGS="--records 100000")

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
.PHONY: $(shell sed -n 's/^. make \([a-z-]*\) .*/\1/p' Makefile) help toolchain test-build

SWIFT ?= swift
PRODUCTS := $(or $(SCRATCH),.build)
# SwiftPM runs one build in a folder at a time. In another folder, the debug build can run beside the release build.
DEBUG_SCRATCH ?= $(PRODUCTS)
COTERIE := $(PRODUCTS)/release/coterie
DEV := $(COTERIE)-dev
SCRIPTS := Tests/Scripts
NEED := $(SCRIPTS)/packages need
ON_CLUSTER := $(SCRIPTS)/on-cluster $(COTERIE)
# The folder of Swift's own clang and llvm-profdata.
TOOLCHAIN = $(dir $(realpath $(shell command -v $(SWIFT))))

# SwiftPM plans a build anew whenever its environment differs, so it is not shown make's own variables.
COMPILE := env -u MAKELEVEL -u MAKEFLAGS -u MFLAGS -u MAKEOVERRIDES -u SHLVL
DEBUG := --scratch-path $(DEBUG_SCRATCH)
# Run-time exclusivity checks cost an eighth of a node's instructions. The debug build, which runs all tests, keeps them.
RELEASE := -c release -Xswiftc -enforce-exclusivity=unchecked
# Package.swift asks git for the commit that --version names, and SwiftPM's caches would keep an earlier one.
RELEASE += --manifest-cache none --disable-build-manifest-caching

ifeq ($(shell uname -s),Linux)
  # The binary runs on hosts without Swift.
  RELEASE += --static-swift-stdlib
  # Nothing loads into a node, and a table of all symbols would take 6 MB.
  RELEASE += -Xlinker --no-export-dynamic
endif
ifeq ($(shell uname -sm),Linux x86_64)
  # Not by default on arm64, where hosts differ in page size and jemalloc is built for a fixed one.
  JEMALLOC ?= $(wildcard /usr/lib/x86_64-linux-gnu/libjemalloc_pic.a)
endif
ifneq ($(JEMALLOC),)
  ALLOCATOR := $(PRODUCTS)/jemalloc.o
  RELEASE += -Xlinker $(ALLOCATOR) -Xlinker -lm
endif

# ONCE=yes is for a tree that nobody will edit or debug, as in CI: no debug information, whole modules, a faster allocator for the
# compiler, precompiled C++ headers, and more modules optimised for the tests.
ifneq ($(ONCE),)
  COMPILE += LD_PRELOAD=$(firstword $(wildcard /usr/lib/*/libjemalloc.so.2)) SWIFT=$(SWIFT)
  RELEASE_HEADERS := $(abspath $(PRODUCTS))/precompiled-O2.pch
  DEBUG_HEADERS := $(abspath $(PRODUCTS))/precompiled-O0.pch
  RELEASE += -debug-info-format none $(addprefix -Xcxx ,-include-pch $(RELEASE_HEADERS))
  DEBUG += $(addprefix -Xcxx ,-include-pch $(DEBUG_HEADERS))
  DEBUG += $(addprefix -Xswiftc ,-driver-use-frontend-path $(abspath $(SCRIPTS))/optimising-frontend)
  # The driver would look for Swift's runtime beside that script.
  DEBUG += $(addprefix -Xswiftc ,-resource-dir $(abspath $(TOOLCHAIN)../lib/swift))
  DEBUG += -debug-info-format none $(addprefix -Xswiftc ,-wmo -num-threads 2 -disable-batch-mode -no-emit-module-separately-wmo -index-ignore-system-modules)
endif
COMPILE += $(SWIFT) build
IMPORT_CHECK := --explicit-target-dependency-import-check error
TEST := $(SWIFT) test $(DEBUG) --skip-build

help:
	@sed -n '/^$$/q; s/^# \{0,1\}//p' Makefile

# Building

LIBRARIES := zlib1g-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev

deps:
	@$(SCRIPTS)/packages offer $(LIBRARIES) libjemalloc-dev $(WITH)
	@$(NEED) $(LIBRARIES) $(WITH)

toolchain:
	@$(SWIFT) --version 2>/dev/null | grep -E 'Swift version (6\.([2-9]|[1-9][0-9])|[7-9]|[1-9][0-9])' >/dev/null || { \
	    echo "Swift 6.2 or later is needed: see https://www.swift.org/install" >&2; exit 1; }
	@$(NEED) $(LIBRARIES)

# One object, not the archive: the static runtime hides archives' symbols from libc, whose strdup would then use another allocator.
$(PRODUCTS)/jemalloc.o: $(JEMALLOC)
	@mkdir -p $(@D)
	ld -r --whole-archive $< -o $@

# Clang takes precompiled headers only under the options that SwiftPM gives it for the sources.
$(abspath $(PRODUCTS))/precompiled-%.pch: $(SCRIPTS)/precompiled.hh
	@mkdir -p $(@D)
	$${CC:-$(TOOLCHAIN)clang} -$* -std=c++17 -fblocks -fPIC -fpch-instantiate-templates -x c++-header $(abspath $<) -o $@

release: toolchain $(ALLOCATOR) $(RELEASE_HEADERS)
	$(COMPILE) --scratch-path $(PRODUCTS) $(RELEASE) --product coterie

dev: release
	$(COMPILE) --scratch-path $(PRODUCTS) $(RELEASE) --product coterie-dev

dist: toolchain $(ALLOCATOR) $(RELEASE_HEADERS)
	@$(NEED) redis-tools python3 binutils
	$(SCRIPTS)/dist $(PRODUCTS)/dist $(TOOLCHAIN)llvm-profdata $(COMPILE) $(RELEASE) --product coterie
	@$(MAKE) --no-print-directory package BINARY=$(PRODUCTS)/dist/coterie

# By product, since SwiftPM otherwise also compiles the protoc that comes with swift-protobuf, for ten minutes.
build: toolchain $(DEBUG_HEADERS)
	$(COMPILE) $(DEBUG) $(IMPORT_CHECK) --product coterie

test-build: toolchain $(DEBUG_HEADERS)
	$(COMPILE) $(DEBUG) $(IMPORT_CHECK) --product coteriePackageTests
	$(COMPILE) $(DEBUG) $(IMPORT_CHECK) --product coterie
	$(COMPILE) $(DEBUG) $(IMPORT_CHECK) --product coterie-dev

clean:
	rm -rf $(PRODUCTS)

# Installing

PREFIX ?= /usr/local
PACKAGES := $(PRODUCTS)/packages
# BINARY=path takes that binary, and builds nothing.
BINARY := $(COTERIE)
BUILT := $(if $(filter $(COTERIE),$(BINARY)),release)

# Under sudo, Swift is seldom on the path, and a build would leave files of root's in the checkout.
install: $(if $(SUDO_USER),,$(BUILT))
	Sources/Packaging/install "$(BINARY)" "$(PREFIX)" "$(DESTDIR)"

package: $(BUILT)
	@$(NEED) binutils
	@Sources/Packaging/package "$(BINARY)" $(PACKAGES)

# Trying it

# A second make, here and in `test`, sees the jemalloc that has just been installed.
run: deps
	@$(MAKE) --no-print-directory release
	@$(COTERIE) local up --nodes 5

demo: release
	@$(SCRIPTS)/unprivileged $(COTERIE) demo
	@$(SCRIPTS)/unprivileged $(COTERIE) cart demo

LAB_FLAGS ?= --duration 20s
lab: release
	@$(COTERIE) lab run $(LAB_FLAGS)

# Checking the sources

check: lint test-build
	$(TEST) --filter CoteriePurityTests
	cd Tests/Benchmarks && python3 -m unittest matrix.test_figures matrix.test_replay

RUFF_VERSION := 0.17.8
RUFF := $(PRODUCTS)/ruff-$(RUFF_VERSION)/bin/ruff
$(RUFF):
	@$(NEED) python3-venv
	python3 -m venv $(PRODUCTS)/ruff-$(RUFF_VERSION)
	$(@D)/python -m pip install -q --disable-pip-version-check ruff==$(RUFF_VERSION)

lint: $(RUFF)
	$(SWIFT) format lint --strict --recursive --parallel Package.swift Sources Tests
	$(RUFF) check --no-cache . $(addprefix Tests/Benchmarks/,bench.py races.py takeover.py zones.py) Tests/Benchmarks/matrix/*.py

format:
	$(SWIFT) format format --in-place --recursive --parallel Package.swift Sources Tests

reference: build
	$(DEBUG_SCRATCH)/debug/coterie reference docs/reference

protobuf:
	@$(NEED) protobuf-compiler
	$(SCRIPTS)/generate-protobuf

DIGESTS := Tests/CoterieSimulationTests/digests.txt
digests: release
	$(COTERIE) sim digests > $(DIGESTS).new
	mv $(DIGESTS).new $(DIGESTS)

# Testing

SEEDS ?= 10
MINUTES ?= 30
# Each commit explores its own seeds, always the same ones.
FROM ?= $(shell commit=$$(git rev-parse HEAD 2>/dev/null) && echo $$((0x$${commit:0:7} * 10000)) || echo 1)
# These modules' tests wait for sockets, processes and disks, and run one at a time. All others compute, and run in parallel before.
WAITING := ^Coterie(Transport|HTTP|Client|CommandLine|DataCommand|FileDisk)Tests\.

COMPUTING_TESTS = $(SCRIPTS)/unprivileged $(TEST) --skip '$(WAITING)'
WAITING_TESTS = $(SCRIPTS)/unprivileged $(TEST) --filter '$(WAITING)' --no-parallel
# $(1): the program whose writer the store's crash test kills; $(2): how often.
crashing = COTERIE_CRASH_WRITER='$(1) crash-writer' COTERIE_CRASH_ROUNDS=$(or $(COTERIE_CRASH_ROUNDS),$(2))

# These runs take the same seeds however slowly they go, so they can use the CPU time that the waiting tests leave.
COUNTED_RUNS = $(COTERIE) sim digests --compare $(DIGESTS) && $(COTERIE) sim canaries && $(COTERIE) sim laws --from $(FROM) && \
    $(SCRIPTS)/swarms $(COTERIE) $(FROM) counted
TIMED_RUNS = $(SCRIPTS)/swarms $(COTERIE) $(FROM) timed

test: CRASHES = $(call crashing,$(DEBUG_SCRATCH)/debug/coterie-dev,100)
test:
	@$(SCRIPTS)/packages offer $(LIBRARIES) libjemalloc-dev curl redis-tools
	@$(MAKE) --no-print-directory test-build
	$(CRASHES) $(COMPUTING_TESTS)
	@$(MAKE) --no-print-directory release
	$(CRASHES) $(SCRIPTS)/meanwhile '$(COUNTED_RUNS)' $(WAITING_TESTS)
	@$(TIMED_RUNS)

sim: release
	@$(COUNTED_RUNS)
	@$(TIMED_RUNS)

soak: CRASHES = $(call crashing,$(DEV),1000)
soak: dev test-build
	$(CRASHES) COTERIE_SEEDS=200 $(COMPUTING_TESTS)
	$(CRASHES) COTERIE_SEEDS=200 $(WAITING_TESTS)
	@$(SCRIPTS)/swarms $(COTERIE) $(FROM) $(MINUTES)
	@$(COTERIE) demo --keys 100000 --seconds 60
	@$(MAKE) --no-print-directory -j1 deletes trouble one-winner catch-up restarts

random: test-build
	COTERIE_SEEDS=$(SEEDS) $(TEST) --filter 'CoterieStorageTests.CrashTests|\.(RandomHistory|LayoutChain|NextPlacement)Tests' \
	    --filter 'CoterieClientMachineTests.Random|CoterieLawsTests.BuiltInTests|FuzzTests|HostileBytesTests'

scenario: release test-build
	$(COTERIE) scenario run Scenarios --seeds $(SEEDS)
	$(TEST) --filter 'CoterieReplicationTests.(FailureTests|RefillTests|ForwardTests|RefusalTests)'

scenario-processes: release
	@$(SCRIPTS)/unprivileged $(COTERIE) scenario run Scenarios --on processes

clients: riak-client redis-tools redis-differential redis-libraries secure-hosts

riak-client: release
	@$(NEED) python3-venv
	@$(SCRIPTS)/riak-client $(COTERIE) $(PRODUCTS)/riak-client

REDIS_REQUESTS ?= 20000
redis-tools: release
	@$(NEED) redis-tools python3
	@$(SCRIPTS)/redis-tools $(COTERIE) $(REDIS_REQUESTS)

redis-differential: release
	@$(NEED) redis-server python3
	@$(SCRIPTS)/redis-differential $(COTERIE) $(DIFFERENTIAL_FLAGS)

redis-libraries: release
	@$(NEED) python3-venv
	@$(SCRIPTS)/redis-libraries $(COTERIE) $(PRODUCTS)/redis-libraries $(LIBRARIES_FLAGS)

secure-hosts: release
	@$(NEED) redis-tools curl openssl python3-venv iproute2
	@$(SCRIPTS)/secure-hosts $(COTERIE) $(PRODUCTS)/riak-client

backup: release
	@$(NEED) python3
	@$(SCRIPTS)/unprivileged python3 Tests/Operations/backup.py $(COTERIE) $(BACKUP_FLAGS)

contexts: release
	@$(NEED) python3
	@python3 Tests/Models/retirement.py
	@$(SCRIPTS)/unprivileged python3 Tests/Operations/contexts.py $(COTERIE)

feed: release
	@$(NEED) python3
	@$(SCRIPTS)/unprivileged python3 Tests/Operations/feed.py $(COTERIE) $(FEED_FLAGS)

alerts: release
	@$(NEED) python3 redis-tools prometheus
	@$(SCRIPTS)/unprivileged python3 Tests/Operations/alerts.py $(COTERIE)

check-package: package
	@$(NEED) dpkg-dev
	@$(SCRIPTS)/check-package $(PACKAGES)

OLD_COTERIE ?= $(PRODUCTS)/6e9d7128/coterie
$(PRODUCTS)/6e9d7128/coterie:
	$(SCRIPTS)/build-commit 6e9d7128 $(@D) $(COMPILE)

upgrade: $(BUILT) $(OLD_COTERIE)
	@$(NEED) python3
	@python3 Tests/StoredData/upgrade.py $(OLD_COTERIE) $(BINARY)

FUZZ_MINUTES ?= 10
FUZZ_TARGETS ?= resp protobuf frames json log
FUZZ_SCRATCH ?= $(PRODUCTS)/fuzz
LIBFUZZER = $(wildcard $(TOOLCHAIN)../lib/clang/*/lib/linux/libclang_rt.fuzzer_no_main-$(shell uname -m).a)
fuzz: toolchain
	COTERIE_FUZZ=yes $(COMPILE) --scratch-path $(FUZZ_SCRATCH) --product CoterieFuzzer -Xlinker $(LIBFUZZER) -Xlinker -lstdc++
	@$(SCRIPTS)/fuzz $(FUZZ_SCRATCH)/debug/CoterieFuzzer $(FUZZ_SCRATCH)/corpus $(FUZZ_MINUTES) $(FUZZ_TARGETS)

races: toolchain
	@$(NEED) redis-tools curl python3
	@SWIFT=$(SWIFT) CLANG=$(TOOLCHAIN)clang Tests/Races/run $(PRODUCTS)/races

CONNECTIONS ?= 10000
connections: release test-build
	COTERIE_BINARY="$(abspath $(COTERIE))" COTERIE_CONNECTIONS=$(CONNECTIONS) $(TEST) --filter HostileClientTests

trouble: dev
	@$(ON_CLUSTER) --nodes 5 --allow-faults -- $(DEV) trouble

one-winner: release
	@$(NEED) python3
	@python3 Tests/Benchmarks/races.py --coterie $(COTERIE) $(ONE_WINNER_FLAGS)

restarts: release
	@$(NEED) python3
	@python3 Tests/Benchmarks/restarts.py --coterie $(COTERIE) $(RESTARTS_FLAGS)

# What remains must be constant: the open segment, and those that wait for a checkpoint.
deletes: dev
	@$(ON_CLUSTER) --nodes 3 --durability os --storage-segment-bytes 8MiB --storage-checkpoint-bytes 8MiB \
	    --replication-round-interval 1s --replication-markers-remembered 1000000 -- $(DEV) deletes --keys 1000000 --most 40000000

# Measuring

bench: release
	@$(NEED) python3
	@python3 Tests/Benchmarks/bench.py --coterie $(COTERIE) $(BENCH_FLAGS)

tls-cost: release
	@$(NEED) redis-tools python3
	@python3 Tests/Security/tls_cost.py --coterie $(COTERIE)

scale: release
	@$(NEED) redis-tools gcc python3
	@python3 Tests/Benchmarks/scale.py --coterie $(COTERIE) $(SCALE_FLAGS)

parts: dev
	@$(NEED) valgrind python3
	@python3 Tests/Benchmarks/parts.py --program $(DEV) $(PARTS_FLAGS)

KEYS ?= 100000
KILL ?= --kill
rebalance: dev
	@$(ON_CLUSTER) --nodes 5 --durability os -- $(DEV) rebalance --keys $(KEYS) --calm 60 $(KILL) $(REBALANCE_FLAGS)

# Three nodes with three replicas have no fallbacks, so anti-entropy alone repairs.
PRESENT ?= 100000
CHANGED ?= 100000
catch-up: dev
	@$(ON_CLUSTER) --nodes 3 --durability os -- $(DEV) catch-up --present $(PRESENT) --changed $(CHANGED)

collections: dev
	@$(ON_CLUSTER) --nodes 3 -- $(DEV) collections

collection-costs: release
	@$(NEED) python3
	@PYTHONPATH=Tests/Clients python3 Tests/Operations/collection_costs.py $(COTERIE) $(COSTS_FLAGS)

index-costs: release
	@$(NEED) python3
	@python3 Tests/Operations/index_costs.py $(COTERIE) $(COSTS_FLAGS)
