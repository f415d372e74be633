// swift-tools-version: 6.2
// The house and its arrows: see docs/internals/architecture.md.
import PackageDescription

let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let http1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let x509: Target.Dependency = .product(name: "X509", package: "swift-certificates")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let cryptoExtras: Target.Dependency = .product(name: "CryptoExtras", package: "swift-crypto")
let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let histogram: Target.Dependency = .product(name: "Histogram", package: "hdrhistogram-swift")
let embedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let containers: Target.Dependency = .product(name: "BasicContainers", package: "swift-collections")
let protobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let tracing: Target.Dependency = .product(name: "Tracing", package: "swift-distributed-tracing")
let inMemoryTracing: Target.Dependency = .product(name: "InMemoryTracing", package: "swift-distributed-tracing")

/// `make fuzz` has our own modules instrumented for libFuzzer, and not the libraries.
let isFuzzed = Context.environment["COTERIE_FUZZ"] != nil

/// For `coterie --version`; empty in a tree without git. SwiftPM caches this file's result until the environment changes, so the
/// Makefile puts the commit into the environment.
let commit =
    Context.gitInformation.map { $0.currentCommit.prefix(12) + ($0.hasUncommittedChanges ? "-dirty" : "") } ?? ""

/// Tests run against the optimised modules. Optimising the tests themselves would take longer than running them.
/// SwiftPM indexes test targets to find their tests, and has no use for an index of the system's modules.
let unoptimised = strict + [.unsafeFlags(["-Onone", "-index-ignore-system-modules"])]

/// The executables run on hosts without Swift. `--static-swift-stdlib` would apply to the tests too, and Swift Testing has no archive.
/// The modules are compiled against the shared runtime, so they do not name the archives that Foundation's archives need.
let staticRuntime: [LinkerSetting] = {
    let archives = [
        "_FoundationCShims", "_FoundationCollections", "_FoundationICU", "CoreFoundation", "swiftSynchronization",
        "Foundation", "FoundationEssentials", "FoundationInternationalization",
    ]
    // A group, since the archives refer to each other. Nothing loads into a node, and a table of all symbols would take 6 MB.
    let linking = ["--start-group"] + archives.map { "-l\($0)" } + ["--end-group", "--no-export-dynamic"]
    let flags = ["-static-stdlib"] + linking.flatMap { ["-Xlinker", $0] }
    return [.unsafeFlags(flags, .when(platforms: [.linux], configuration: .release))]
}()

/// Lua and its two libraries. On Linux their archives are linked, so that the binary runs on hosts without them.
let lua: [LinkerSetting] = ["lua5.1-cjson", "lua5.1-bitop", "lua5.1"].flatMap {
    [.linkedLibrary(":lib\($0).a", .when(platforms: [.linux])), .linkedLibrary($0, .when(platforms: [.macOS]))]
}

/// By default, the compiler copies a large value through its type's metadata, and moves it through memory between any two steps.
let directCopies: SwiftSetting = .unsafeFlags(
    ["-disable-type-layout", "-disable-large-loadable-types-reg2mem"].flatMap { ["-Xfrontend", $0] },
    .when(configuration: .release))

/// A library target of ours. `uses` are our own modules, without the prefix.
func module(
    _ name: String, at folder: String, uses: [String] = [], _ external: [Target.Dependency] = [],
    exclude: [String] = [], embedding files: [String] = []
) -> Target {
    .target(
        name: "Coterie\(name)",
        dependencies: uses.map { .target(name: $0.hasPrefix("C_") ? String($0.dropFirst(2)) : "Coterie\($0)") }
            + external,
        path: "Sources/\(folder)",
        exclude: exclude,
        resources: files.isEmpty ? nil : files.map { .embedInCode($0) },
        // An embedded file is an array literal. The optimiser takes half a minute for those, and they are read once.
        swiftSettings: strict + [directCopies] + (isFuzzed ? [.unsafeFlags(["-sanitize=fuzzer"])] : [])
            + (files.isEmpty ? [] : [.unsafeFlags(["-Onone"])]))
}

/// The tests of a module, in the folder under `Tests` that mirrors the module's.
func tests(
    _ name: String, at folder: String, uses: [String], _ external: [Target.Dependency] = [], resources: [Resource] = []
) -> Target {
    .testTarget(
        name: "Coterie\(name)Tests",
        dependencies: uses.map { .target(name: $0.hasPrefix("C_") ? String($0.dropFirst(2)) : "Coterie\($0)") }
            + external,
        path: "Tests/\(folder)",
        resources: resources,
        swiftSettings: unoptimised)
}

let package = Package(
    name: "coterie",
    platforms: [.macOS(.v15)],
    products: [
        .executable(name: "coterie", targets: ["coterie"]),
        .executable(name: "coterie-dev", targets: ["CoterieDev"]),
        .library(name: "CoterieClient", targets: ["CoterieClient"]),
        .library(name: "CoterieTypes", targets: ["CoterieTypes"]),
        .library(name: "CoterieRedisTypes", targets: ["CoterieRedisTypes"]),
        .library(name: "CoterieRedisTransfer", targets: ["CoterieRedisTransfer"]),
        .library(name: "CoterieLaws", targets: ["CoterieLaws"]),
        .library(name: "CoterieServer", targets: ["CoterieServer"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-certificates", from: "1.21.0"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.5.0"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0", traits: []),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
    ],
    targets: [
        // C: system zlib, its checksum by the processor, prefetching, and system calls that Swift's Glibc does not expose.
        .systemLibrary(
            name: "CZlib", path: "Sources/C/Zlib", pkgConfig: "zlib",
            providers: [.apt(["zlib1g-dev"]), .brew(["zlib"])]),
        .systemLibrary(name: "CCoteriePrefetch", path: "Sources/C/Prefetch"),
        .target(name: "CCoterieSystem", path: "Sources/C/System"),
        // For `coterie-dev parts` alone: requests to callgrind, and clocks that stand still.
        .target(name: "CCoterieCounting", path: "Sources/C/Counting"),
        .target(name: "CCoterieChecksum", dependencies: ["CZlib"], path: "Sources/C/Checksum"),
        // All that touches the stack of the system's Lua, whose errors must not unwind through Swift.
        .target(name: "CCoterieLua", path: "Sources/C/Lua", linkerSettings: lua + [.linkedLibrary("m")]),
        // A target of its own, so that a new commit compiles one line.
        .target(
            name: "CCoterieCommit", path: "Sources/C/Commit",
            cSettings: [.define("COTERIE_COMMIT", to: "\"\(commit)\"")]),

        // Pure: no IO, no clock, no randomness, no Foundation.
        module(
            "Primitives", at: "Core/Primitives", uses: ["C_CZlib", "C_CCoterieChecksum", "C_CCoteriePrefetch"],
            [nioCore]),
        module("Causality", at: "Core/Causality", uses: ["Primitives"], [nioCore]),
        module("Types", at: "Core/Types", uses: ["Primitives", "Causality"], [nioCore]),
        module("RedisTypes", at: "Redis/Types", uses: ["Primitives", "Causality", "Types"], [nioCore]),
        module(
            "RedisCommands", at: "Redis/Commands", uses: ["Primitives", "Causality", "Types", "RedisTypes"],
            [nioCore, deque]),
        module("Laws", at: "Lab/Laws", uses: ["Primitives", "Causality", "Types", "RedisTypes"], [nioCore]),
        module("Protobuf", at: "Core/Protobuf", uses: ["Primitives"], [nioCore, protobuf]),
        module("Ring", at: "Core/Ring", uses: ["Primitives", "Protobuf"], [nioCore], exclude: ["layout.proto"]),
        module("Membership", at: "Core/Membership", uses: ["Primitives"], [nioCore]),
        module(
            "Wire", at: "Core/Wire", uses: ["Primitives", "Protobuf", "Causality", "Types", "Ring"], [nioCore],
            exclude: ["control.proto", "coterie.proto"]),
        module("Storage", at: "Core/Storage", uses: ["Primitives", "C_CZlib"], [nioCore, deque]),
        // A node: six machines on a common vocabulary, and the router between them.
        module(
            "NodeBase", at: "Node/Base",
            uses: ["Primitives", "Causality", "Types", "Ring", "Membership", "Wire", "Storage"],
            [nioCore, containers, deque]),
        module(
            "Control", at: "Node/Control",
            uses: ["Primitives", "Causality", "Types", "Ring", "Membership", "Wire", "Storage", "NodeBase"],
            [nioCore, deque]),
        module(
            "Replica", at: "Node/Replica",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Storage", "NodeBase", "Control"],
            [nioCore, deque]),
        module(
            "Coordinator", at: "Node/Coordinator",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Storage", "NodeBase", "Control", "Replica"],
            [nioCore, deque, histogram]),
        module(
            "Ordering", at: "Node/Ordering",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Storage", "NodeBase", "Control", "Replica"],
            [nioCore, deque]),
        module(
            "Repair", at: "Node/Repair",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Storage", "NodeBase", "Control", "Replica"],
            [nioCore, deque]),
        module(
            "Feed", at: "Node/Feed",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Storage", "NodeBase", "Control", "Replica"],
            [nioCore]),
        module(
            "NodeMachine", at: "Node/Machine",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "Ring", "Membership", "Wire", "Storage", "NodeBase",
                "Control",
                "Replica", "Coordinator", "Ordering", "Repair", "Feed", "RedisCommands",
            ], [nioCore]),
        module(
            "ClientMachine", at: "Client/Machine", uses: ["Primitives", "Causality", "Types", "Ring", "Wire"],
            [nioCore, deque]),

        // What clients saw, and judges of it.
        module("History", at: "Lab/History", uses: ["Primitives", "Causality", "Types", "Ring", "Wire"], [nioCore]),
        // The environment, simulated: production's machines and engines in virtual time, under faults.
        module(
            "Simulation", at: "Lab/Simulation",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "Ring", "Membership", "Wire", "Storage",
                "NodeMachine", "RedisCommands", "Scripting", "ClientMachine", "History",
            ], [nioCore, deque, containers]),

        // Latency distributions, and the staleness that follows from them.
        module("Latency", at: "Core/Latency", uses: ["Primitives"]),
        // What quorums cost and give: models, papers, advice.
        module(
            "Lab", at: "Lab/Models", uses: ["Primitives", "Ring", "Latency"],
            [.product(name: "HeapModule", package: "swift-collections")]
        ),

        // Shells: sockets, files, clocks.
        module("FileDisk", at: "Runtime/FileDisk", uses: ["Primitives", "Storage", "C_CCoterieSystem"], [nioCore]),
        module(
            "Transport", at: "Runtime/Transport", uses: ["Primitives", "Ring", "Wire", "Latency"],
            [nioCore, nioPosix, nioSSL, logging]),
        module(
            "Credentials", at: "Runtime/Credentials", uses: ["Transport"],
            [nioCore, embedded, nioSSL, x509, crypto, .product(name: "SwiftASN1", package: "swift-asn1")]),
        module(
            "Access", at: "Protocols/Access", uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Transport"],
            [nioCore, logging, crypto, cryptoExtras]),
        module(
            "Gateway", at: "Protocols/Gateway",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Transport", "Access"],
            [nioCore, logging, deque]),
        module(
            "Scripting", at: "Redis/Scripting", uses: ["Primitives", "RedisCommands", "C_CCoterieLua"],
            [nioCore, crypto]),
        module(
            "API", at: "Protocols/API",
            uses: [
                "Primitives", "Protobuf", "Causality", "Types", "RedisTypes", "RedisCommands", "Ring", "Wire",
                "Latency",
                "Transport", "Access",
            ],
            [nioCore]),
        module(
            "Web", at: "Protocols/Web",
            embedding: [
                "feed.js", "Cart/cart.html", "Cart/cart.css", "Cart/cart.js", "Cart/carts.js",
                "Dashboard/dashboard.html", "Dashboard/dashboard.css", "Dashboard/elements.js", "Dashboard/requests.js",
                "Dashboard/cluster.js", "Dashboard/ring.js", "Dashboard/overview.js", "Dashboard/nodes.js",
                "Dashboard/key.js", "Dashboard/changes.js", "Dashboard/faults.js", "Dashboard/main.js",
            ]),
        module(
            "HTTP", at: "Protocols/HTTP",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "Latency", "Transport", "Access", "Gateway",
                "API", "Web", "RedisTypes", "RedisCommands",
            ],
            [
                nioCore, nioPosix, logging, tracing, .product(name: "HTTPTypes", package: "swift-http-types"),
                deque,
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ]),
        module(
            "Riak", at: "Protocols/Riak",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "Transport", "Access", "Gateway", "API",
                "Protobuf",
            ],
            [nioCore, nioPosix, logging, deque, protobuf],
            exclude: ["riak.proto", "Requests/requests.proto"]),
        module(
            "RESP", at: "Redis/RESP",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "RedisCommands", "Ring", "Wire", "Transport",
                "Access", "Gateway", "Scripting",
            ],
            [nioCore, nioPosix, logging, deque]),
        module(
            "Config", at: "Runtime/Config", uses: ["Primitives", "Types", "RedisTypes", "Ring"],
            [.product(name: "Yams", package: "Yams")]),
        module(
            "Server", at: "Runtime/Server",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "Ring", "Membership", "Wire", "Storage",
                "NodeMachine", "Latency",
                "FileDisk", "Transport", "Credentials", "Access", "Gateway", "HTTP", "Riak", "RESP", "Scripting",
                "Config", "C_CCoterieSystem",
            ],
            [nioCore, nioPosix, logging, tracing, deque]),
        module(
            "Client", at: "Client/Client",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "ClientMachine", "Transport"],
            [
                nioCore, nioPosix, logging, tracing, deque,
                .product(name: "Metrics", package: "swift-metrics"),
            ]),
        module(
            "RedisTransfer", at: "Redis/Transfer",
            uses: ["Primitives", "Types", "RedisTypes", "RedisCommands", "Wire", "Client"], [nioCore]),

        // The load engine: any workload through any protocol.
        module(
            "Load", at: "Lab/Load",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "ClientMachine", "History", "Lab", "Transport",
                "HTTP", "Riak", "RESP", "Client",
            ], [nioCore, nioPosix, deque, histogram]),

        // The command line, by audience.
        module(
            "CommandSupport", at: "Tools/Support",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "FileDisk", "Transport", "API", "Config"],
            [nioCore, nioPosix, http1, argumentParser, .product(name: "NIOTLS", package: "swift-nio")]),
        module(
            "DataCommands", at: "Tools/Data",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "RedisTransfer", "Ring", "Wire", "Transport",
                "API", "FileDisk", "Config", "Client", "CommandSupport",
            ],
            [nioCore, nioPosix, argumentParser]),
        module(
            "Backup", at: "Tools/Backup",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "RedisTransfer", "Ring", "Wire", "FileDisk",
                "Transport", "Access", "API", "Config", "Client", "CommandSupport",
            ], [nioCore, http1, crypto]),
        module(
            "OperatingCommands", at: "Tools/Operate",
            uses: [
                "Backup",
                "Primitives", "Types", "RedisTypes", "Ring", "Wire", "Latency", "FileDisk", "Transport", "Credentials",
                "Access", "API", "Config", "Server",
                "Client",
                "CommandSupport",
                "DataCommands", "C_CCoterieSystem",
            ], [nioCore, http1, logging, argumentParser]),
        module(
            "ExperimentCommands", at: "Lab/Commands",
            uses: [
                "Primitives", "Causality", "Types", "Laws", "Ring", "Wire", "NodeMachine", "ClientMachine", "History",
                "Simulation", "Latency", "Lab", "Load", "FileDisk", "Transport", "Gateway", "HTTP", "Server", "Client",
                "CommandSupport", "DataCommands", "OperatingCommands", "C_CCoterieSystem",
            ],
            [
                nioCore, nioPosix, http1, deque, argumentParser, histogram, .product(name: "Yams", package: "Yams"),
            ]),
        module(
            "CommandLine", at: "Tools/CommandLine",
            uses: [
                "Server", "CommandSupport", "DataCommands", "OperatingCommands", "ExperimentCommands",
                "C_CCoterieCommit",
            ],
            [argumentParser]),
        .executableTarget(
            name: "coterie", dependencies: ["CoterieCommandSupport", "CoterieCommandLine", argumentParser],
            path: "Sources/Tools/coterie", swiftSettings: strict, linkerSettings: staticRuntime),
        .executableTarget(
            name: "CoterieDev",
            dependencies: [
                "CoteriePrimitives", "CoterieCausality", "CoterieTypes", "CoterieRedisTypes", "CoterieRing",
                "CoterieWire", "CoterieStorage", "CoterieRedisCommands", "CoterieLoad",
                "CoterieNodeMachine", "CoterieSimulation", "CoterieFileDisk", "CoterieTransport",
                "CoterieRiak", "CoterieRESP", "CoterieServer", "CoterieClient", "CoterieCommandSupport",
                "CoterieExperimentCommands", "CCoterieCounting", nioCore, nioPosix, argumentParser, histogram, logging,
            ], path: "Sources/Lab/Dev", swiftSettings: strict, linkerSettings: staticRuntime),

        // The repository's folder, and how many seeds the random tests take.
        .target(name: "CoterieTestSupport", path: "Tests/Support/Common", swiftSettings: unoptimised),
        tests("Primitives", at: "Core/Primitives", uses: ["Primitives"], [nioCore]),
        tests("Causality", at: "Core/Causality", uses: ["Primitives", "Causality"], [nioCore]),
        tests("Types", at: "Core/Types", uses: ["Primitives", "Causality", "Types", "RedisTypes"], [nioCore]),
        tests(
            "Laws", at: "Lab/Laws", uses: ["Primitives", "Causality", "Types", "RedisTypes", "Laws", "TestSupport"],
            [nioCore]),
        tests("Ring", at: "Core/Ring", uses: ["Primitives", "Ring", "TestSupport"], [nioCore]),
        tests("Membership", at: "Core/Membership", uses: ["Primitives", "Membership"], [nioCore]),
        tests(
            "Wire", at: "Core/Wire",
            uses: ["Primitives", "Protobuf", "Causality", "Types", "Ring", "Wire", "TestSupport"],
            [nioCore, protobuf],
            resources: [.copy("golden.txt")]),
        tests(
            "Storage", at: "Core/Storage", uses: ["Primitives", "Storage", "Simulation", "FileDisk", "TestSupport"],
            [nioCore]),
        tests("FileDisk", at: "Runtime/FileDisk", uses: ["Primitives", "Storage", "FileDisk"], [nioCore]),
        // A store in memory and a bench for one machine, for the tests of the node.
        .target(
            name: "CoterieNodeTestSupport",
            dependencies: [
                "CoteriePrimitives", "CoterieCausality", "CoterieTypes", "CoterieRedisTypes", "CoterieRing",
                "CoterieWire", "CoterieStorage",
                "CoterieNodeBase", "CoterieControl", "CoterieReplica", nioCore,
            ], path: "Tests/Support/Node", swiftSettings: unoptimised),
        tests("NodeBase", at: "Node/Base", uses: ["Primitives", "NodeBase"], [nioCore]),
        tests(
            "Control", at: "Node/Control",
            uses: ["Primitives", "Ring", "Wire", "Storage", "NodeBase", "Control", "NodeTestSupport", "TestSupport"],
            [nioCore]),
        tests(
            "Replica", at: "Node/Replica",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "Storage", "NodeBase", "Control", "Replica",
                "NodeTestSupport",
            ], [nioCore]),
        tests(
            "Coordinator", at: "Node/Coordinator",
            uses: [
                "Primitives", "Causality", "Ring", "Wire", "NodeBase", "Control", "Replica", "Coordinator",
                "NodeTestSupport",
            ], [nioCore, deque]),
        tests(
            "Ordering", at: "Node/Ordering", uses: ["Primitives", "Types", "Wire", "NodeBase", "Ordering"], [nioCore]),
        tests(
            "Repair", at: "Node/Repair",
            uses: [
                "Primitives", "Causality", "Ring", "Wire", "NodeBase", "Control", "Replica", "Coordinator", "Repair",
                "NodeTestSupport",
            ], [nioCore]),
        tests(
            "NodeMachine", at: "Node/Machine",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "Ring", "Membership", "Wire", "Storage", "NodeBase",
                "Control",
                "Replica", "Coordinator", "Repair", "NodeMachine", "RedisCommands", "NodeTestSupport", "TestSupport",
            ],
            [nioCore]),
        tests(
            "ClientMachine", at: "Client/Machine",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "ClientMachine", "TestSupport"],
            [nioCore]),
        tests(
            "Transport", at: "Runtime/Transport",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "Latency", "Transport", "Credentials"],
            [nioCore, nioPosix, logging, embedded]),
        tests(
            "RedisCommands", at: "Redis/Commands",
            uses: ["Primitives", "Causality", "Types", "RedisTypes", "RedisCommands", "TestSupport"],
            [nioCore]),
        tests("Scripting", at: "Redis/Scripting", uses: ["Primitives", "RedisCommands", "Scripting"], [nioCore]),
        tests("Gateway", at: "Protocols/Gateway", uses: ["Primitives", "Wire", "Transport", "Gateway"], [nioCore]),
        // A node in memory, for the tests of the protocols.
        .target(
            name: "CoterieFakeNode",
            dependencies: [
                "CoteriePrimitives", "CoterieCausality", "CoterieTypes", "CoterieRedisTypes", "CoterieRing",
                "CoterieWire",
                "CoterieTransport", "CoterieAccess", "CoterieGateway", "CoterieHTTP", "CoterieRedisCommands",
                "CoterieTestSupport", nioCore, logging,
            ], path: "Tests/Support/FakeNode", swiftSettings: unoptimised),
        tests(
            "Access", at: "Protocols/Access",
            uses: ["Primitives", "Ring", "Wire", "Transport", "Access", "Gateway", "FakeNode", "TestSupport"], [nioCore]
        ),
        tests(
            "Riak", at: "Protocols/Riak",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "Transport", "Access", "Gateway", "Riak",
                "FakeNode", "TestSupport",
            ],
            [nioCore, logging, embedded],
            resources: [.copy("OtherClients"), .copy("PythonClient"), .copy("Transcripts")]),
        tests(
            "RESP", at: "Redis/RESP",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "Ring", "Wire", "Transport", "Access", "Gateway",
                "RESP", "RedisCommands", "Scripting",
                "FakeNode", "TestSupport",
            ],
            [nioCore, logging, embedded],
            resources: [.copy("Transcripts")]),
        tests(
            "API", at: "Protocols/API", uses: ["Primitives", "Causality", "Types", "RedisTypes", "Wire", "API"],
            [nioCore]),
        tests("Web", at: "Protocols/Web", uses: ["Web", "TestSupport"]),
        tests(
            "HTTP", at: "Protocols/HTTP",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "Ring", "Wire", "Latency", "Transport",
                "API", "Access", "Gateway", "HTTP", "FakeNode", "TestSupport",
            ],
            [nioCore, nioPosix, logging, .product(name: "HTTPTypes", package: "swift-http-types")],
            resources: [.copy("Transcripts")]),
        tests(
            "Client", at: "Client/Client",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "ClientMachine", "Transport", "Client",
                "TestSupport",
            ],
            [
                nioCore, nioPosix, logging, tracing, inMemoryTracing,
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "MetricsTestKit", package: "swift-metrics"),
            ]),
        tests("Config", at: "Runtime/Config", uses: ["Primitives", "Ring", "Config", "TestSupport"]),
        tests(
            "Server", at: "Runtime/Server",
            uses: [
                "Primitives", "Ring", "Wire", "Storage", "NodeMachine", "Transport", "HTTP", "Server",
                "TestSupport", "C_CCoterieSystem",
            ],
            [nioCore, nioPosix, logging, embedded]),
        tests(
            "CommandLine", at: "Tools/CommandLine",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Wire", "History", "HTTP", "RESP", "Server", "Client",
                "Latency", "Lab", "Simulation", "CommandSupport", "OperatingCommands", "ExperimentCommands",
                "CommandLine", "RedisTypes", "RedisTransfer", "Load", "Transport", "Credentials", "TestSupport",
            ],
            [
                nioCore, nioPosix, logging, tracing, inMemoryTracing, .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        tests(
            "DataCommand", at: "Tools/Data",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "RedisTransfer", "Ring", "Wire", "Lab", "Transport",
                "HTTP", "Server",
                "Client", "CommandSupport", "DataCommands", "OperatingCommands", "ExperimentCommands", "Load",
            ],
            [nioCore, nioPosix, .product(name: "ArgumentParser", package: "swift-argument-parser")]),
        tests(
            "History", at: "Lab/History",
            uses: ["Primitives", "Causality", "Types", "Ring", "Wire", "History", "TestSupport"], [nioCore]),
        tests(
            "Backup", at: "Tools/Backup",
            uses: [
                "Primitives", "Causality", "Types", "RedisTypes", "RedisTransfer", "Ring", "Wire", "API", "Config",
                "CommandSupport",
                "Backup",
            ],
            [nioCore]),
        tests(
            "RedisTransfer", at: "Redis/Transfer",
            uses: ["Primitives", "Causality", "Types", "RedisTypes", "RedisCommands", "RedisTransfer"],
            [nioCore]),
        tests("Lab", at: "Lab/Models", uses: ["Primitives", "Ring", "Latency", "Lab"]),
        tests(
            "Load", at: "Lab/Load", uses: ["Primitives", "Types", "Ring", "Wire", "Lab", "Load", "TestSupport"],
            [nioCore, nioPosix, histogram]),
        tests(
            "Simulation", at: "Lab/Simulation",
            uses: [
                "Primitives", "Causality", "Types", "Ring", "Membership", "Wire", "Storage", "NodeMachine",
                "ClientMachine", "History", "Simulation", "Latency", "TestSupport",
            ], [nioCore, deque], resources: [.copy("digests.txt")]),
        tests(
            "Scenario", at: "Lab/Scenario",
            uses: [
                "Primitives", "Ring", "Wire", "NodeMachine", "History", "Simulation", "ExperimentCommands",
                "TestSupport",
            ]),
        tests("Purity", at: "Purity", uses: ["TestSupport"]),
        // It imports internals, so as a plain target it would break a release build without `-enable-testing`.
        .testTarget(
            name: "CoterieFuzzing",
            dependencies: [
                "CoteriePrimitives", "CoterieTypes", "CoterieRing", "CoterieWire", "CoterieStorage", "CoterieTransport",
                "CoterieGateway", "CoterieHTTP", "CoterieRESP", "CoterieRiak", "CoterieFakeNode", nioCore, embedded,
                logging,
            ], path: "Tests/Fuzzing/Targets", swiftSettings: unoptimised),
        .testTarget(
            name: "CoterieFuzzingTests", dependencies: ["CoterieFuzzing", nioCore], path: "Tests/Fuzzing/Findings",
            exclude: ["findings.txt"],
            swiftSettings: unoptimised),
    ]
)

// `make test ONLY=Replica`. SwiftPM links all test targets into one program, so the others must not be declared.
if let only = Context.environment["COTERIE_ONLY"] {
    package.targets.removeAll { $0.isTest && !["Coterie\(only)Tests", "Coterie\(only)"].contains($0.name) }
}

// An executable cannot depend on a test target.
if isFuzzed, let fuzzing = package.targets.firstIndex(where: { $0.name == "CoterieFuzzing" }) {
    let (dependencies, path) = (package.targets[fuzzing].dependencies, package.targets[fuzzing].path)
    package.targets[fuzzing] = .target(
        name: package.targets[fuzzing].name, dependencies: dependencies, path: path, swiftSettings: strict)
    package.targets.append(
        .executableTarget(
            name: "CoterieFuzzer", dependencies: ["CoterieFuzzing"], path: "Tests/Fuzzing/Fuzzer", swiftSettings: strict
        )
    )
}
