# make run          five nodes and their dashboard, until Ctrl-C; installs what the build needs
# make test         all checks; installs what they need
#                   ONLY=Replica builds and runs one module's tests in debug, FILTER=name picks a suite or a test
#                   PART=name runs one check (PART=list names them), with more options in FLAGS
# make deps         installs what the build needs (WITH="valgrind …" adds tools that other targets ask for)
# make release      the optimised binary, .build/release/coterie
# make install      that binary, completions, a systemd unit and a sample configuration (PREFIX=/usr/local, DESTDIR)
# make package      the same as a tarball and a Debian package, in .build/packages (Linux)
# make dist         those packages with profile-guided optimisation (two more builds)
# make demo         two tours on real clusters, every claim checked
# make lab          quorums measured on five real nodes: lab-results/report.html (LAB_FLAGS)
# make clean        removes build products, never a cluster's data
#
# make lint         swift-format and ruff, changing nothing
# make format       formats the Swift sources
# make reference    regenerates docs/reference/settings.md and commands.md
# make protobuf     regenerates the code of the .proto files (needs protoc-gen-swift: docs/internals/formats.md)
# make digests      records the digests of simulated runs, after a change of what a run does
#
# make sim          simulated clusters under faults (FROM=n is the first seed, SEEDS=n multiplies their number)
# make clients      third-party Riak and Redis clients, also over TLS
# make parts        instructions, allocations, records and messages of each request, against a budget (PARTS_FLAGS=--renew)
# make fuzz         coverage-guided fuzzers on the parsers, side by side (FUZZ_MINUTES=n, FUZZ_TARGETS="resp json"; Linux)
# make races        real nodes under the thread sanitizer (a build of its own)
# make soak         many hours of seeds, kills and keys, with exclusivity checks (MINUTES=n for each swarm; PART, FLAGS)
# make bench        every feature and protocol beside a durable Valkey (BENCH_FLAGS=--help; PART=list names other measurements)

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
.PHONY: $(shell sed -n 's/^. make \([a-z-]*\) .*/\1/p' Makefile) help toolchain dev test-build debug-tests checked-soak

SWIFT ?= swift
PRODUCTS := $(or $(SCRATCH),.build)
COTERIE := $(PRODUCTS)/release/coterie
SCRIPTS := Tests/Scripts
NEED := $(SCRIPTS)/packages need
# The folder of Swift's own clang and llvm-profdata.
TOOLCHAIN = $(dir $(realpath $(shell command -v $(SWIFT))))
SUBMAKE := $(MAKE) --no-print-directory

# SwiftPM plans a build anew whenever its environment differs, so it is not shown make's own variables or the choice of checks.
UNSEEN := MAKELEVEL MAKEFLAGS MFLAGS MAKEOVERRIDES SHLVL ONLY FILTER PART FLAGS PRODUCTS SWIFT_TESTS FROM SEEDS MINUTES
COMPILE := env $(addprefix -u ,$(UNSEEN))
BUILD := $(SWIFT) build --explicit-target-dependency-import-check error
# $(1): the level of optimisation.
precompiled = $(abspath $(PRODUCTS))/precompiled-$(1).pch

# The one optimised build, which users run and the tests import. Run-time exclusivity checks cost an eighth of a node's instructions.
EXCLUSIVITY ?= unchecked
DEBUG_INFO ?= none
RELEASE = -c release -Xswiftc -enable-testing -Xswiftc -enforce-exclusivity=$(EXCLUSIVITY) -debug-info-format $(DEBUG_INFO)
RELEASE += -Xcxx -include-pch -Xcxx $(call precompiled,O2)
ifeq ($(shell uname -sm),Linux x86_64)
  # Not by default on arm64, where hosts differ in page size and jemalloc is built for a fixed one.
  JEMALLOC ?= $(wildcard /usr/lib/x86_64-linux-gnu/libjemalloc_pic.a)
endif
ifneq ($(JEMALLOC),)
  ALLOCATOR := $(PRODUCTS)/jemalloc.o
  RELEASE += -Xlinker $(ALLOCATOR) -Xlinker -lm
endif
# Package.swift asks git for the commit that --version names. With the same environment, SwiftPM would keep an earlier answer.
REVISION = COTERIE_REVISION=$(shell git describe --always --dirty 2>/dev/null)
# Always by product, since SwiftPM otherwise also compiles the protoc that comes with swift-protobuf, for ten minutes.
BUILD_RELEASE = $(COMPILE) $(REVISION) $(BUILD) --scratch-path $(PRODUCTS) $(RELEASE) --product
BUILD_DEBUG = $(COMPILE) COTERIE_ONLY=$(ONLY) $(BUILD) --scratch-path $(PRODUCTS) \
    -Xcxx -include-pch -Xcxx $(call precompiled,O0) --product

help:
	@sed -n '/^$$/q; s/^# \{0,1\}//p' Makefile

# Building

LIBRARIES := zlib1g-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev

deps:
	@$(SCRIPTS)/packages offer $(LIBRARIES) libjemalloc-dev $(WITH)
	@$(NEED) $(LIBRARIES) $(WITH)

toolchain:
	@$(SWIFT) --version 2>/dev/null | grep -E 'Swift version (6\.([3-9]|[1-9][0-9])|[7-9]|[1-9][0-9])' >/dev/null || { \
	    echo "Swift 6.3 or later is needed: see https://www.swift.org/install" >&2; exit 1; }
	@$(NEED) $(LIBRARIES)

# One object, not the archive: the static runtime hides archives' symbols from libc, whose strdup would then use another allocator.
$(PRODUCTS)/jemalloc.o: $(JEMALLOC)
	@mkdir -p $(@D)
	ld -r --whole-archive $< -o $@

# Clang takes precompiled headers only under the options that SwiftPM gives it for the sources, and only from the same clang.
$(call precompiled,%): $(SCRIPTS)/precompiled.hh $(wildcard $(TOOLCHAIN)clang)
	@mkdir -p $(@D)
	$${CC:-$(TOOLCHAIN)clang} -$* -std=c++17 -fblocks -fPIC -fpch-instantiate-templates -x c++-header $(abspath $<) -o $@

release: toolchain $(ALLOCATOR) $(call precompiled,O2)
	$(BUILD_RELEASE) coterie

dev: release
	$(BUILD_RELEASE) coterie-dev

test-build: dev
	$(BUILD_RELEASE) coteriePackageTests

dist: DEBUG_INFO = dwarf
dist: toolchain $(ALLOCATOR) $(call precompiled,O2)
	@$(NEED) redis-tools python3 binutils
	$(SCRIPTS)/dist $(PRODUCTS)/dist $(TOOLCHAIN)llvm-profdata $(COMPILE) $(REVISION) $(BUILD) $(RELEASE) --product coterie
	@$(SUBMAKE) package BINARY=$(PRODUCTS)/dist/coterie

clean:
	rm -rf $(PRODUCTS)

# Installing

PREFIX ?= /usr/local
# BINARY=path takes that binary, and builds nothing.
BINARY := $(COTERIE)
BUILT := $(if $(filter $(COTERIE),$(BINARY)),release)

# Under sudo, Swift is seldom on the path, and a build would leave files of root's in the checkout.
install: $(if $(SUDO_USER),,$(BUILT))
	Sources/Runtime/Packaging/install "$(BINARY)" "$(PREFIX)" "$(DESTDIR)"

package: $(BUILT)
	@$(NEED) binutils
	@Sources/Runtime/Packaging/package "$(BINARY)" $(PRODUCTS)/packages

# Trying it

# A second make, here and in `test`, sees the jemalloc that has just been installed.
run: deps
	@$(SUBMAKE) release
	@$(COTERIE) local up --nodes 5

demo: release
	@$(SCRIPTS)/unprivileged $(COTERIE) demo
	@$(SCRIPTS)/unprivileged $(COTERIE) cart demo

LAB_FLAGS ?= --duration 20s
lab: release
	@$(COTERIE) lab run $(LAB_FLAGS)

# Checking the sources

RUFF_VERSION := 0.17.8
RUFF := $(PRODUCTS)/ruff-$(RUFF_VERSION)/bin/ruff
$(RUFF):
	@$(NEED) python3-venv
	python3 -m venv $(PRODUCTS)/ruff-$(RUFF_VERSION)
	$(@D)/python -m pip install -q --disable-pip-version-check ruff==$(RUFF_VERSION)

lint: $(RUFF)
	$(SWIFT) format lint --strict --recursive --parallel Package.swift Sources Tests
	$(RUFF) check --no-cache . Tests/Benchmarks/bench.py Tests/Benchmarks/*parts.py Tests/Benchmarks/matrix/*.py

format:
	$(SWIFT) format format --in-place --recursive --parallel Package.swift Sources Tests

reference: release
	$(COTERIE) reference docs/reference

protobuf:
	@$(NEED) protobuf-compiler
	$(SCRIPTS)/generate-protobuf

DIGESTS := Tests/Lab/Simulation/digests.txt
digests: release
	$(COTERIE) sim digests > $(DIGESTS).new
	mv $(DIGESTS).new $(DIGESTS)

# Testing and measuring: Tests/Checks/catalog.py has the commands.

FROM ?= 1
SEEDS ?= 1
MINUTES ?= 30
# $(1): release or debug. On Linux the tests are a program, which starts without SwiftPM's lock and planning.
ifeq ($(shell uname -s),Linux)
  swift_tests = $(PRODUCTS)/$(1)/coteriePackageTests.xctest --testing-library swift-testing
else
  swift_tests = $(SWIFT) test --scratch-path $(PRODUCTS) -c $(1) --skip-build --ignore-lock
endif
CHECKS = $(NEED) python3 && PRODUCTS=$(PRODUCTS) SWIFT_TESTS='$(call swift_tests,release)' FROM=$(FROM) SEEDS=$(SEEDS) \
    MINUTES=$(MINUTES) python3 Tests/Checks/run.py
TOOLS := python3 python3-venv curl redis-tools redis-server chromium-driver valgrind openssl iproute2 prometheus binutils dpkg-dev
RUN_FILTERED = --no-parallel $(if $(FILTER),--filter '$(FILTER)')

test:
	@$(SCRIPTS)/packages offer $(LIBRARIES) libjemalloc-dev $(TOOLS)
ifneq ($(ONLY),)
	@$(SUBMAKE) debug-tests
	$(SCRIPTS)/unprivileged $(call swift_tests,debug) $(RUN_FILTERED)
else ifneq ($(FILTER),)
	@$(SUBMAKE) test-build
	$(SCRIPTS)/unprivileged $(call swift_tests,release) $(RUN_FILTERED)
else
	@$(CHECKS) test '$(PART)' $(FLAGS)
endif

TESTED = $(shell tr -d ' \n' <Package.swift | grep -o 'tests."[A-Za-z]*' | cut -d'"' -f2) Fuzzing
# The programs that a module's tests start.
PROGRAM_CommandLine := coterie
PROGRAM_FileDisk := coterie-dev
debug-tests: toolchain $(call precompiled,O0)
	@$(if $(filter $(ONLY),$(TESTED)),,echo "ONLY=$(ONLY) has no tests. These have: $(TESTED)" >&2; exit 1)
	$(BUILD_DEBUG) coteriePackageTests
	$(if $(PROGRAM_$(ONLY)),$(BUILD_DEBUG) $(PROGRAM_$(ONLY)))

sim clients:
	@$(CHECKS) test $@

parts:
	@$(CHECKS) test parts $(PARTS_FLAGS)

soak:
	@$(SUBMAKE) SCRATCH=$(PRODUCTS)/checked EXCLUSIVITY=checked checked-soak

checked-soak:
	@$(CHECKS) soak '$(PART)' $(FLAGS)

bench:
	@$(CHECKS) bench $(or $(PART),matrix) $(BENCH_FLAGS)

FUZZ_MINUTES ?= 10
FUZZ_TARGETS ?= resp protobuf frames json log
FUZZ_SCRATCH ?= $(PRODUCTS)/fuzz
LIBFUZZER = $(wildcard $(TOOLCHAIN)../lib/clang/*/lib/linux/libclang_rt.fuzzer_no_main-$(shell uname -m).a)
fuzz: toolchain
	COTERIE_FUZZ=yes $(COMPILE) $(BUILD) --scratch-path $(FUZZ_SCRATCH) --product CoterieFuzzer -Xlinker $(LIBFUZZER) -Xlinker -lstdc++
	@$(SCRIPTS)/fuzz $(FUZZ_SCRATCH)/debug/CoterieFuzzer $(FUZZ_SCRATCH)/corpus $(FUZZ_MINUTES) $(FUZZ_TARGETS)

races: toolchain
	@$(NEED) redis-tools curl python3
	@SWIFT=$(SWIFT) CLANG=$(TOOLCHAIN)clang Tests/Races/run $(PRODUCTS)/races
