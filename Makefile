# make run        five nodes in the foreground, until Ctrl-C (release build)
# make demo       two tours on real clusters, every claim checked; exit code 0 only if all held
# make release    the optimised binary: .build/release/coterie (PROCESSOR= for one that runs on x86 without AVX2)
# make build      the debug build
# make test       all tests, in two passes, then make sim; a few minutes after the builds
# make check      lint, import check, rules of the house, links: what a review would ask for
# make lint       swift-format for Swift and ruff for Python, changing nothing
# make reference  regenerates docs/reference/settings.md and commands.md from the program
# make format     the formatter's will
# make bench      a cluster of three beside redis-server under one load: ratios, CPU, latency, doors; what is asked and what is met (BENCH_FLAGS=--quick)
# make scale      how speed changes with replicas, values, clients, connections, workloads, nodes, event loops, hot keys, large collections, faults, memory, expiry, long commands and many keys (SCALE_FLAGS="--keys 10000000")
# make parts      what single parts take, in instructions, allocations and references, against their budget (PARTS_FLAGS=--renew)
# make profile    notes what runs often, for the optimiser (after large changes; takes as long as a build from nothing)
# make start-order   notes what a node runs when it starts, for the linker (after make profile; half a minute)
# make sim        a minute of simulated clusters under faults, seeds from the commit (FROM=n: from there); planted bugs; changing layouts and members; two bad disks; keys of Redis and maps; batches of writes; the types' laws
# make random     the random tests of single modules with more seeds (SEEDS=n multiplies them)
# make races      real nodes with several event loops under the thread sanitizer (a build of its own)
# make digests    notes the digests of simulated runs, after a change of what a run does
# make scenario   the stories of Scenarios/ on the simulator, and directed schedules (SEEDS=n seeds each)
# make scenario-processes   the scenarios on clusters of real processes (release build)
# make soak       what takes many hours: many seeds, many kills, many keys (MINUTES=n of the swarm, 30)
# make lab        quorums measured on five real processes, under five minutes: lab-results/report.html (LAB_FLAGS="…")
# make collections  what an addition to a large set costs, and how large counters, sets and maps are
# make deletes    a million deletes on real processes, and what they leave on disk
# make trouble    five real nodes under load: each killed, halted, restarted, then parted 2|3; what is refused, how it heals
# make rebalance  a cluster of five with many keys grows to eight and shrinks to four under load (KEYS=n)
# make catch-up   a node that was away while keys changed: seconds and bytes until it has them
# make restarts   nodes are killed, stopped and replaced in turn: whether Redis' commands are answered as one server would (RESTARTS_FLAGS=--help)
# make clients    riak-client and redis-tools: other people's clients against real clusters
# make riak-client   the Python client for Riak runs its own integration tests against three nodes, and again while one is killed
# make redis-tools   redis-benchmark and redis-cli against a node of three; installs them or names them
# make connections   10,000 idle connections to one node (CONNECTIONS=n)
# make deps       what a fresh machine needs: checks Swift, installs zlib's headers or names them
# make browser    Chromium and its driver, which the test of the cart's page needs: installs them or names them
# make redis-cli  Redis' command line, which the tests of the manual's examples need: installs it or names it
# make clean      removes build products (never a cluster's data)

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

SWIFT ?= swift
# One more folder than .build, if given: SCRATCH=/elsewhere
PRODUCTS := $(or $(SCRATCH),.build)
# SwiftPM makes one build in a folder at a time: with a folder of its own the debug build can be made beside the release build.
DEBUG_SCRATCH ?= $(PRODUCTS)
# The folder of the compiler's own programs.
TOOLCHAIN := $(dir $(realpath $(shell command -v $(SWIFT))))
# ONCE=yes, where nothing will be edited or debugged: no debug information, each module in one piece, and those optimised in which the
# tests spend most of their time.
BARE := $(if $(ONCE),-debug-info-format none)
WHOLE := $(addprefix -Xswiftc ,-wmo -num-threads 2 -disable-batch-mode -no-emit-module-separately-wmo -index-ignore-system-modules)
export COTERIE_FRONTEND := $(wildcard $(TOOLCHAIN)swift-frontend)
# The clone's own path may have spaces: it stands in quotes, and where a command's output makes the flags, paths are relative.
STAND_IN := -Xswiftc -driver-use-frontend-path -Xswiftc "$(abspath Tests/Build/swift-frontend)" \
    -Xswiftc -resource-dir -Xswiftc $(abspath $(TOOLCHAIN)../lib/swift)
QUICK := $(if $(COTERIE_FRONTEND),$(STAND_IN))
BUILD := --scratch-path $(DEBUG_SCRATCH) $(BARE) $(if $(ONCE),$(WHOLE) $(QUICK))
# The compiler spends an eighth of its time in glibc's allocator: it gets jemalloc where that is installed, and makes the same code.
# In another environment SwiftPM plans a build anew, which takes half a minute: it is not shown what differs from one make to the next.
COMPILE = env $(addprefix -u ,MAKELEVEL MAKEFLAGS MFLAGS MAKEOVERRIDES SHLVL COTERIE_BROWSER) \
    LD_PRELOAD="$${LD_PRELOAD:-$$(ls /usr/lib/*/libjemalloc.so.2 2>/dev/null | head -1)}" $(SWIFT) build
OS := $(shell uname -s)
# Linux: a binary that needs no Swift runtime and starts in milliseconds.
STATIC := $(if $(filter Linux,$(OS)),--static-swift-stdlib)
COTERIE := $(PRODUCTS)/release/coterie
SEEDS ?= 10
MINUTES ?= 30
# Each commit explores seeds of its own, always the same: ten thousand for each beginning of its hash.
COMMIT := $(shell git rev-parse --short=7 HEAD 2>/dev/null | cut -c1-7)
FROM ?= $(if $(COMMIT),$(shell echo $$((0x$(COMMIT) * 10000))),1)
DIGESTS := Tests/CoterieSimulationTests/digests.txt
BENCH_FLAGS ?=
PARTS_FLAGS ?=
SCALE_FLAGS ?=
LAB_FLAGS ?= --duration 20s
# Every debug build has this check, so that no target has to build anew what another has built.
CHECKED := --explicit-target-dependency-import-check error
# Modules whose tests wait for sockets, processes and disks. They run one at a time, with the machine to themselves;
# all others, these or those yet to be written, run side by side in a pass of their own, busy with nothing but computing.
WAITING := ^Coterie(Transport|HTTP|Client|CommandLine|DataCommand|FileDisk)Tests\.

# Root may do what no user may, and tests that it runs would not notice. They keep only its right to other people's files.
DROP_RIGHTS := setpriv --inh-caps=-all --bounding-set=-all,+dac_override,+fowner
UNPRIVILEGED = $(shell if $(DROP_RIGHTS) true 2>/dev/null; then echo $(DROP_RIGHTS); \
    elif [ "$$(id -u)" = 0 ]; then echo "setpriv is missing or refused: this runs with all rights of root" >&2; fi)

# With these variables for the tests alone: in another environment SwiftPM would plan each build anew.
define both-passes
	$(COMPILE) $(BUILD) $(CHECKED) --build-tests
	$(1) $(UNPRIVILEGED) $(SWIFT) test $(BUILD) --skip-build --skip '$(WAITING)'
	$(1) $(UNPRIVILEGED) $(SWIFT) test $(BUILD) --skip-build --filter '$(WAITING)' --no-parallel
endef
# The crash test of the store kills a process of its own: this program, so many times.
crashing = COTERIE_CRASH_WRITER='$(1) storage crash-writer' COTERIE_CRASH_ROUNDS=$(or $(COTERIE_CRASH_ROUNDS),$(2))

# A node allocates and frees all the time, at which jemalloc takes less than glibc: it is linked in where it is
# installed. As one object, since the static runtime hides from libc what comes from archives; libc's strdup would allocate
# elsewhere than the program frees.
MERGED := $(PRODUCTS)/jemalloc.o
define merge-jemalloc
archive=$$(ls /usr/lib/*/libjemalloc_pic.a 2>/dev/null | head -1 || true); \
	if [ -n "$$archive" ] && command -v ld >/dev/null; then \
	    mkdir -p $(PRODUCTS); [ $(MERGED) -nt "$$archive" ] || ld -r --whole-archive "$$archive" -o $(MERGED); \
	else rm -f $(MERGED); fi
endef
link-jemalloc = [ ! -f $(MERGED) ] || echo -Xlinker $(MERGED) -Xlinker -lm

# lld, which Swift brings along, lays side by side what runs often, and packs the addresses that a program sets right when it starts: an
# idle node has 6 MB less in memory. C libraries older than glibc 2.36 cannot read packed ones. Elsewhere the usual linker does.
# What a node runs when it starts lies side by side too (`make start-order`); names that are not there any more are passed over.
START_ORDER := Tests/Benchmarks/start-order.txt
define link-small
$$(if [ $(OS) = Linux ] && [ -x "$(TOOLCHAIN)ld.lld" ]; then \
	    echo "-Xswiftc -use-ld=lld -Xlinker -z -Xlinker keep-text-section-prefix -Xlinker --no-export-dynamic"; \
	    echo "-Xlinker --symbol-ordering-file=$(START_ORDER) -Xlinker --no-warn-symbol-ordering"; \
	    if grep -aqs GLIBC_ABI_DT_RELR /lib/*/libc.so.6 /lib64/libc.so.6; then \
	        echo "-Xlinker -z -Xlinker pack-relative-relocs"; fi; fi)
endef

# Whether two accesses to one variable overlap is watched at run time in the debug build, with which all tests run. To watch it here too takes an
# eighth of a node's instructions.
UNWATCHED := -Xswiftc -enforce-exclusivity=unchecked

# These flags of the compiler, for SwiftPM; none where the compiler does not take them.
define if-taken
$$(if echo 'func f() {}' | $(SWIFT)c -O $(1) -emit-ir -o /dev/null - 2>/dev/null; then printf -- '-Xswiftc %s ' $(1); fi)
endef

# Values are copied and destroyed by code of their own, not through the runtime's tables; LLVM sees a module at once, not file by
# file. What is private to a module then has its object file in the name under which it is counted: without the path.
DIRECT := -Xfrontend -disable-type-layout -Xfrontend -enable-single-module-llvm-emission \
    -Xllvm -static-func-full-module-prefix=false
# The optimiser follows each field of a struct by itself, however many there are: else it copies the whole to look at one.
FIELDWISE := -Xllvm -enable-expand-all
# The linker may leave out each function that nothing calls, public or not.
TRIMMED := -Xfrontend -function-sections -Xfrontend -internalize-at-link
# The instructions of most x86 processors (AVX2, BMI), where this one has them. For a binary that runs on all: PROCESSOR=
PROCESSOR ?= $(shell /lib64/ld-linux-x86-64.so.2 --help 2>/dev/null | sed -n 's/^ *\(x86-64-v3\) .supported.*/\1/p')
OPTIMISED = -c release --product coterie $(BARE) $(UNWATCHED) $(STATIC) $(call if-taken,$(DIRECT)) $(call if-taken,$(FIELDWISE)) \
    $(call if-taken,$(TRIMMED)) $(if $(PROCESSOR),-Xcc -march=$(PROCESSOR))

# Removes what was compiled in this folder with other options or another profile: SwiftPM would see no reason to.
define forget-other-builds
made="$(UNWATCHED) $(DIRECT) $(FIELDWISE) $(TRIMMED) $(PROCESSOR) $(2)"; mkdir -p $(1); \
	if [ "$$made" != "$$(cat $(1)/made-with 2>/dev/null)" ]; then \
	    [ ! -e $(1)/release ] || find $(1)/release/ -name '*.o' -delete; echo "$$made" > $(1)/made-with; fi
endef

# How often each part of the program runs (`make profile`): the compiler lays what is rare out of the way. One that
# cannot read this does without.
# The time is spread over so many places that more of them count as frequent than usual: all but the last thousandth.
PROFILE := Tests/Benchmarks/coterie.profdata
profile-guided = $(call if-taken,-Xfrontend -ir-profile-use=$(PROFILE)) \
    $(call if-taken,-Xllvm -profile-summary-cutoff-hot=999000 -Xllvm -enable-ext-tsp-block-placement)

.PHONY: reference help run demo release build test check lint format bench parts profile start-order scale sim random races digests scenario \
    scenario-processes soak deletes trouble rebalance catch-up restarts lab collections clients riak-client redis-tools connections python \
    deps browser redis-cli clean

help:
	@sed -n 's/^# make /make /p' Makefile

run: release
	@$(COTERIE) local up --nodes 5

demo: release
	@$(UNPRIVILEGED) $(COTERIE) demo
	@$(UNPRIVILEGED) $(COTERIE) cart demo

release: deps
	@$(merge-jemalloc)
	@$(call forget-other-builds,$(PRODUCTS),$$(cksum < $(PROFILE)))
	$(COMPILE) --scratch-path $(PRODUCTS) $(OPTIMISED) $(profile-guided) $(link-small) $$($(link-jemalloc))

build: deps
	$(COMPILE) $(BUILD) $(CHECKED)

# The swarm runs in the optimised binary, which `make demo` needs too: in the time of two hundred seeds of the debug build
# it does thousands.
test: deps
	$(call both-passes,$(call crashing,$(DEBUG_SCRATCH)/debug/coterie,100))
	@$(MAKE) --no-print-directory sim

check: deps lint
	$(COMPILE) $(BUILD) $(CHECKED) --build-tests
	$(SWIFT) test $(BUILD) --skip-build --filter CoteriePurityTests

RUFF_VERSION := 0.17.8
RUFF := $(PRODUCTS)/ruff-$(RUFF_VERSION)/bin/ruff
$(RUFF): | python
	python3 -m venv $(PRODUCTS)/ruff-$(RUFF_VERSION)
	$(@D)/python -m pip install -q --disable-pip-version-check ruff==$(RUFF_VERSION)

lint: $(RUFF)
	$(SWIFT) format lint --strict --recursive --parallel Package.swift Sources Tests
	$(RUFF) check --no-cache .

reference: build
	$(DEBUG_SCRATCH)/debug/coterie reference docs/reference

format:
	$(SWIFT) format format --in-place --recursive --parallel Package.swift Sources Tests

# Installs what a package of Debian's has, or names it: a command, its package. No service is started.
define needs
	@if ! command -v $(1) >/dev/null; then \
	    if command -v apt-get >/dev/null && [ "$$(id -u)" = 0 ]; then \
	        apt-get update -qq && RUNLEVEL=1 apt-get install -y -qq --no-install-recommends $(2) >/dev/null; \
	    else \
	        echo "$(1) is missing: install $(2)"; exit 1; \
	    fi; \
	fi
endef

# Three nodes, N=3, R=W=2, acknowledged when fsynced; Redis keeps nothing on disk and has one copy.
bench: release
	$(call needs,redis-benchmark,redis-tools)
	$(call needs,redis-server,redis-server)
	@python3 Tests/Benchmarks/compare.py --coterie $(COTERIE) $(BENCH_FLAGS)

scale: release
	$(call needs,redis-benchmark,redis-tools)
	$(call needs,cc,gcc)
	@python3 Tests/Benchmarks/scale.py --coterie $(COTERIE) $(SCALE_FLAGS)

# Counted, not timed: the same on a busy machine.
parts: release
	$(call needs,valgrind,valgrind)
	@python3 Tests/Benchmarks/parts.py --coterie $(COTERIE) $(PARTS_FLAGS)

# A build that counts, in a folder of its own; then it does what users do. Each process writes its counts when it ends;
# those of one that is killed meanwhile are left out.
# The runtime's helpers are left out: each object file reports all their calls as its own, and beside that sum little would count as
# frequent. The seeds are others than those that are measured.
COUNTING := $(PRODUCTS)/profile
profile: export LLVM_PROFILE_FILE = $(abspath $(COUNTING))/%p.profraw
profile: COTERIE := $(COUNTING)/release/coterie
profile: deps
	$(call needs,redis-benchmark,redis-tools)
	$(call needs,redis-server,redis-server)
	@$(call forget-other-builds,$(COUNTING))
	$(COMPILE) --scratch-path $(COUNTING) $(OPTIMISED) \
	    -Xswiftc -Xfrontend -Xswiftc -ir-profile-generate -Xswiftc -Xclang-linker -Xswiftc -fprofile-generate
	rm -f $(COUNTING)/*.profraw
	@cd $(COUNTING) && python3 "$(abspath Tests/Benchmarks/compare.py)" --coterie "$(abspath $(COTERIE))" --quick
	python3 Tests/Benchmarks/everyday_commands.py $(COTERIE)
	python3 Tests/Benchmarks/large_collections.py $(COTERIE) 300 3000
	$(call on-a-cluster,--nodes 3,bench --duration 5s)
	$(call on-a-cluster,--nodes 3,bench --duration 5s --workload put --type lww --blind --connections 1 --pipeline 800)
	$(call on-a-cluster,--nodes 3,bench --duration 3s --workload put --type lww --blind --connections 1 --pipeline 800 --node n1)
	$(call on-a-cluster,--nodes 3,bench --duration 3s --workload get --type lww --blind --connections 1 --pipeline 800)
	$(call on-a-cluster,--nodes 3,bench --duration 3s --workload put --door redis --node n1 --blind --pipeline 16 --burst 16 --rate 40000)
	$(call on-a-cluster,--nodes 5,storage rebalance --keys 20000)
	$(COTERIE) sim swarm --from 100001 --seeds 500
	$(COTERIE) sim swarm --layouts --from 100001 --seeds 100
	PATH="$(TOOLCHAIN):$$PATH" \
	    llvm-profdata merge -sparse --failure-mode=all --no-function='^__swift_' -o $(PROFILE) $(COUNTING)/*.profraw

# SwiftPM would see no reason to link anew.
start-order: release
	$(call needs,valgrind,valgrind)
	python3 Tests/Benchmarks/start_order.py --coterie $(COTERIE) --into $(START_ORDER)
	rm $(COTERIE)
	@$(MAKE) --no-print-directory release

lab: release
	@$(COTERIE) lab run $(LAB_FLAGS)

# Many sessions at nodes that are slow to wake: their plain writes travel in batches.
TOGETHER := --with "wake=2000 sessions=24 keys=40 mix=get,blindPut,put,update,delete"
sim: release
	@$(COTERIE) sim digests --compare $(DIGESTS)
	@$(COTERIE) sim canaries
	@$(COTERIE) sim laws --from $(FROM)
	$(COTERIE) sim swarm --from $(FROM) --seeds 10000 --minutes 1
	$(COTERIE) sim swarm --layouts --from $(FROM) --seeds 10000 --minutes 1
	$(COTERIE) sim swarm --layouts --members --from $(FROM) --seeds 10000 --minutes 1
	$(COTERIE) sim swarm --small-disks --from $(FROM) --seeds 500
	$(COTERIE) sim swarm --two-bad-disks --from $(FROM) --seeds 1000
	$(COTERIE) sim swarm --two-bad-disks --layouts --from $(FROM) --seeds 500
	$(COTERIE) sim swarm --embedded --from $(FROM) --seeds 700
	$(COTERIE) sim swarm --embedded --layouts --from $(FROM) --seeds 350
	$(COTERIE) sim swarm $(TOGETHER) --from $(FROM) --seeds 600
	$(COTERIE) sim swarm $(TOGETHER) --layouts --from $(FROM) --seeds 200

digests: release
	$(COTERIE) sim digests > $(DIGESTS).new
	mv $(DIGESTS).new $(DIGESTS)

random: deps
	COTERIE_SEEDS=$(SEEDS) $(SWIFT) test $(BUILD) \
	    --filter 'CoterieStorageTests.CrashTests|CoterieReplicationTests.(RandomHistory|LayoutChain)Tests|CoterieClientMachineTests.Random|CoterieLawsTests.BuiltInTests|CoterieRingTests.NextPlacementTests|FuzzTests|HostileBytesTests'

races: deps
	$(call needs,redis-benchmark,redis-tools)
	$(call needs,curl,curl)
	@SWIFT=$(SWIFT) CLANG=$(TOOLCHAIN)clang Tests/Races/run $(PRODUCTS)/races

scenario: release
	$(COTERIE) scenario run Scenarios --seeds $(SEEDS)
	$(SWIFT) test $(BUILD) --filter 'CoterieReplicationTests.(FailureTests|RefillTests|ForwardTests|RefusalTests)'

scenario-processes: release
	@$(COTERIE) scenario run Scenarios --on processes

soak: release
	$(call both-passes,COTERIE_SEEDS=200 $(call crashing,$(COTERIE),1000))
	$(COTERIE) sim swarm --from $(FROM) --minutes $(MINUTES)
	$(COTERIE) sim swarm --layouts --from $(FROM) --minutes $(MINUTES)
	$(COTERIE) sim swarm --layouts --members --from $(FROM) --minutes $(MINUTES)
	$(COTERIE) sim swarm --embedded --layouts --members --from $(FROM) --minutes $(MINUTES)
	$(COTERIE) sim swarm --two-bad-disks --layouts --from $(FROM) --minutes $(MINUTES)
	$(COTERIE) sim swarm $(TOGETHER) --layouts --members --from $(FROM) --minutes $(MINUTES)
	$(COTERIE) sim swarm --layouts --members --with "replicas=1 operations=100" --from $(FROM) --minutes $(MINUTES)
	@$(COTERIE) demo --keys 100000 --seconds 60
	@$(MAKE) --no-print-directory deletes
	@$(MAKE) --no-print-directory trouble
	@$(MAKE) --no-print-directory catch-up
	@$(MAKE) --no-print-directory restarts

restarts: release
	@python3 Tests/Benchmarks/restarts.py --coterie $(COTERIE) $(RESTARTS_FLAGS)

# Starts a local cluster of its own for one command, and takes it away again: options of the cluster, the command.
define on-a-cluster
	@data=$$(mktemp -d); \
	trap "$(COTERIE) local down --data $$data/c >/dev/null 2>&1 || true; rm -rf $$data" EXIT; \
	$(COTERIE) local up --data $$data/c --base-port 0 --detach $(1) >/dev/null; \
	$(COTERIE) $(2) --data $$data/c
endef

# A million deletes leave no more than a constant: the segment that is written, those that wait for a checkpoint.
deletes: release
	$(call on-a-cluster,--nodes 3 --durability os --storage-segment-bytes 8MiB --storage-checkpoint-bytes 8MiB \
	    --replication-round-interval 1s --replication-markers-remembered 1000000,storage deletes --keys 1000000 \
	    --most 40000000)

# Five real processes under load; of writes sent to a node that lives none may be refused.
trouble: release
	$(call on-a-cluster,--nodes 5 --allow-faults,storage trouble)

# Data and load share this machine: latencies are relative. The proposer, a source and a target are killed meanwhile; with KILL= nobody
# is. REBALANCE_FLAGS=--hold compares what requests take with the move and without it, in the same minutes: twice as long.
KEYS ?= 100000
KILL ?= --kill
REBALANCE_FLAGS ?=
rebalance: release
	$(call on-a-cluster,--nodes 5 --durability os,storage rebalance --keys $(KEYS) --calm 60 $(KILL) $(REBALANCE_FLAGS))

# With three nodes and three replicas there are no fallbacks: what is missed comes by anti-entropy alone.
PRESENT ?= 100000
CHANGED ?= 100000
catch-up: release
	$(call on-a-cluster,--nodes 3 --durability os,storage catch-up --present $(PRESENT) --changed $(CHANGED))

# Additions to sets of 10, 1,000 and 100,000 elements; sizes after 10,000 updates through all nodes.
collections: release
	$(call on-a-cluster,--nodes 3,storage collections)

# Other people's clients, against clusters of their own: what they were made for is what they find.
clients: riak-client redis-tools

# The manual's example; then the client's tests over both protocols, twice: the second time while a node is killed and started again
# and again. The client comes from PyPI into a folder of its own.
RIAK_CLIENT := $(PRODUCTS)/riak-client
riak-client: release python
	@[ -x $(RIAK_CLIENT)/bin/python ] || python3 -m venv $(RIAK_CLIENT)
	@$(RIAK_CLIENT)/bin/python -m pip install -q --disable-pip-version-check riak==2.7.0
	@data=$$(mktemp -d); trouble=; \
	trap 'touch '$$data'/over; wait $$trouble || true; $(COTERIE) local down --data '$$data'/c >/dev/null 2>&1 || true; rm -rf '$$data EXIT; \
	$(COTERIE) local up --data $$data/c --nodes 3 --base-port 7700 --detach >/dev/null; \
	sed -n '/^```python$$/,/^```$$/p' docs/clients/riak.md | sed '/^```/d; s/8201/8801/' | $(RIAK_CLIENT)/bin/python -; \
	for round in calm trouble; do \
	    if [ $$round = trouble ]; then \
	        echo "again, while n3 is killed and started again and again"; \
	        while sleep 1; [ ! -e $$data/over ]; do \
	            $(COTERIE) local kill n3 --data $$data/c; sleep 1; $(COTERIE) local start n3 --data $$data/c; \
	        done >$$data/log 2>&1 & trouble=$$!; \
	    fi; \
	    for protocol in pbc http; do \
	        timeout 600 $(RIAK_CLIENT)/bin/python Tests/CoterieRiakTests/PythonClient/run.py $$protocol 8801 8701; \
	    done; \
	done; \
	echo "n3 was killed $$(grep -c 'ready' $$data/log) times"

REDIS_TESTS := set,get,incr,sadd,hset,spop,mset
REDIS_REQUESTS ?= 20000
redis-tools: release
	$(call needs,redis-benchmark,redis-tools)
	@data=$$(mktemp -d); \
	trap "$(COTERIE) local down --data $$data/c >/dev/null 2>&1 || true; rm -rf $$data" EXIT; \
	$(COTERIE) local up --data $$data/c --nodes 3 --base-port 7900 --detach >/dev/null; \
	for pipeline in 1 16; do \
	    echo "pipeline of $$pipeline"; \
	    timeout 300 redis-benchmark -p 6901 -t $(REDIS_TESTS) -n $(REDIS_REQUESTS) -P $$pipeline -q 2>&1 | tr '\r' '\n' \
	        | grep -Ev '^ *$$|rps=' | tee $$data/log; \
	    if grep -qi error $$data/log; then exit 1; fi; \
	    [ "$$(grep -c 'requests per second' $$data/log)" = 7 ]; \
	done; \
	counted=$$(redis-cli -p 6903 get counter:__rand_int__); echo "counted $$counted through another node"; \
	[ "$$counted" = $$((2 * $(REDIS_REQUESTS))) ]; \
	echo "clients that give one command at the same moment"; \
	python3 Tests/Benchmarks/race.py 6901

# 10,000 connections that say nothing, through all doors of a node, and what they cost it; and clients that mean no good.
CONNECTIONS ?= 10000
connections: release
	$(COMPILE) $(BUILD) $(CHECKED) --build-tests
	COTERIE_BINARY="$(abspath $(COTERIE))" COTERIE_CONNECTIONS=$(CONNECTIONS) \
	    $(SWIFT) test $(BUILD) --skip-build --filter HostileClientTests

deps:
	@command -v $(SWIFT) >/dev/null || { \
	    echo "Swift 6.2 or later is needed and not found: see https://www.swift.org/install"; exit 1; }
	@$(SWIFT) --version 2>/dev/null | grep -Eq 'Swift version (6\.([2-9]|[1-9][0-9])|[7-9]|[1-9][0-9])' || { \
	    echo "Swift 6.2 or later is needed; this is: $$($(SWIFT) --version 2>/dev/null | head -1)"; exit 1; }
ifeq ($(OS),Darwin)
	@xcrun --show-sdk-path >/dev/null 2>&1 || { \
	    echo "zlib's headers are part of the command line tools: xcode-select --install"; exit 1; }
else
	@if ! printf '#include <zlib.h>\n' | $$(command -v clang || command -v cc) -E - >/dev/null 2>&1; then \
	    if ! command -v apt-get >/dev/null; then \
	        echo "zlib's headers are missing: install zlib-devel (Fedora: sudo dnf install zlib-devel)"; exit 1; \
	    elif [ "$$(id -u)" = 0 ]; then \
	        apt-get update -qq && apt-get install -y -qq --no-install-recommends zlib1g-dev pkg-config; \
	    elif sudo -n true 2>/dev/null; then \
	        sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends zlib1g-dev pkg-config; \
	    else \
	        echo "zlib's headers are missing: sudo apt-get install zlib1g-dev"; exit 1; \
	    fi; \
	fi
	@if ! ls /usr/lib/*/libjemalloc_pic.a >/dev/null 2>&1 && command -v apt-get >/dev/null && [ "$$(id -u)" = 0 ]; then \
	    (apt-get update -qq && apt-get install -y -qq --no-install-recommends libjemalloc-dev) >/dev/null || true; \
	fi
endif

# Python that can make a folder of its own for packages.
python:
	@if ! python3 -c 'import ensurepip' 2>/dev/null; then \
	    if command -v apt-get >/dev/null && [ "$$(id -u)" = 0 ]; then \
	        apt-get update -qq && apt-get install -y -qq --no-install-recommends python3-venv >/dev/null; \
	    else \
	        echo "Python's venv is missing: sudo apt-get install python3-venv"; exit 1; \
	    fi; \
	fi

# Without it that test is left out, but where COTERIE_BROWSER=required says that it must not be.
browser:
	@if ! command -v chromedriver >/dev/null; then \
	    if ! command -v apt-get >/dev/null; then \
	        echo "chromedriver is missing: install Chromium and its driver"; exit 1; \
	    elif [ "$$(id -u)" = 0 ]; then \
	        apt-get update -qq && apt-get install -y -qq --no-install-recommends chromium chromium-driver >/dev/null; \
	    elif sudo -n true 2>/dev/null; then \
	        sudo apt-get update -qq \
	            && sudo apt-get install -y -qq --no-install-recommends chromium chromium-driver >/dev/null; \
	    else \
	        echo "chromedriver is missing: sudo apt-get install chromium-driver"; exit 1; \
	    fi; \
	fi

# Without it the pages that use it are left out.
redis-cli:
	$(call needs,redis-cli,redis-tools)

clean:
	rm -rf $(PRODUCTS)
