// Everything that one node is told: who it is, where its data lies, its cluster, its limits. Precedence: flags, then the
// environment, then the YAML file, then defaults. `SettingsTable` names every setting once.

import CoterieAccess
import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRiak
import CoterieRing
import CoterieStorage
import CoterieTransport
import CoterieTypes
import CoterieWire
import Logging
import Tracing

/// The settings of a node, complete and checked.
public struct NodeSettings: Sendable {
    /// The member's name in `cluster`.
    public var node: String
    /// The directory that holds this node's data; created where it does not exist.
    public var dataDirectory: String
    /// The directory is an old copy, so the node vouches for nothing until it has been rebuilt.
    public var isRestored = false
    public var engine = EngineKind.log
    /// The cluster's creation: members, bucket types, partitions.
    public var cluster: ClusterDefinition
    /// Set for a node that is none of the cluster's creation.
    public var joining: Joining?
    /// Where this node listens for peers and for HTTP, whatever `cluster`, `joining` and its store say. See `mayMove`.
    public var peerAddress: Endpoint?
    public var httpAddress: Endpoint?
    /// Whether a member that listens at other addresses than the layout's has the layout changed. Otherwise it does not run there,
    /// since its data directory may be a copy.
    public var mayMove = false
    /// The ports that were not set, and that a node which joins takes from the cluster.
    var inheritsPort = (resp: false, riak: false)
    public var limits = Limits()
    /// The types that keys may have. A program that embeds a node adds its own; all nodes of a cluster need them. `redis` is
    /// always among them.
    public var types = TypeRegistry.standard {
        didSet { types = types.includingRedis }
    }
    public var replication = ReplicationSettings()
    public var storage = LogEngine.Settings()
    /// Threads that read records which are not in memory, 1 ... 256: so many reads are at the disk at once. With two cores
    /// and a fast disk eight are no faster than two.
    public var readThreads = 2
    /// While many reads wait for the disk and memory is free, the log is read into it in blocks of so many bytes, up to 64 MiB; 0: never.
    public var readAroundBytes = 2 << 20
    /// While a node is asked little but many writes, they wait for each other until so long after the last ones have left, up to 5 ms;
    /// zero: never. Only where `durability` is `fsync`.
    public var commitDelay = TimeSpan.microseconds(900)
    /// Event loops, 1 ... 64. The first decides everything and speaks with members and native clients; the others, if there are any,
    /// take over the connections of Redis' and Riak's clients.
    public var eventLoops = 1
    /// Files of the store that are kept open at once; see `limitConnections(toFiles:)`.
    var storeFiles = 512
    public var transport = TransportSettings()
    public var http = HTTPListener.Settings()
    public var riak = RiakListener.Settings()
    public var resp = RESPListener.Settings()
    /// The address to listen on; nil listens on the hosts of the member's own endpoints.
    public var listenHost: String?
    /// The directory with this node's `ca.pem`, `node.pem` and `node.key`. Without one there is neither TLS nor a login, and the node
    /// listens only on loopback.
    public var credentials: String?
    /// Listens on a network without `credentials`.
    public var isInsecure = false
    public var logins = AccessControl.Policy()
    /// How long a connection may stay open without a login.
    public var loginTimeout = TimeSpan.seconds(10)
    public var logLevel = Logger.Level.info
    public var logFormat = LogFormat.auto

    /// What makes a span of each request that the node carries; nil: what `InstrumentationSystem` was told before it runs.
    public var tracer: (any Tracer)?

    public init(node: String, dataDirectory: String, cluster: ClusterDefinition) {
        self.node = node
        self.dataDirectory = dataDirectory
        self.cluster = cluster
    }

    /// A node that asks others to be taken in, unless its store says that it was.
    public struct Joining: Hashable, Sendable {
        /// The peer addresses of nodes that may know the cluster; one that answers is enough. A member that reaches no other
        /// asks them for the layout, too.
        public var seeds: [Endpoint]
        /// As it wants to be. Its number is the cluster's to give.
        public var member: Member

        public init(seeds: [Endpoint], member: Member) {
            self.seeds = seeds
            self.member = member
        }
    }

    /// Which store a node keeps its objects in.
    public enum EngineKind: String, Hashable, Sendable, CaseIterable {
        /// Append-only segments in `dataDirectory`.
        case log
        /// In memory only: everything is lost when the node stops.
        case memory
    }

    /// How log lines are written.
    public enum LogFormat: String, Hashable, Sendable, CaseIterable {
        /// `text` on a terminal, `logfmt` elsewhere.
        case auto
        /// Aligned and coloured, for people.
        case text
        /// `time=… level=… msg=… key=value`.
        case logfmt
        /// One JSON object a line.
        case json
    }

    /// What contradicts itself outside of the sections; nil if nothing does.
    var problem: String? {
        if credentials != nil, isInsecure { return "credentials and insecure exclude each other: give one of them" }
        guard http.adminPort > 0, http.adminPort == (httpAddress ?? (member ?? joining?.member)?.http)?.port else {
            return nil
        }
        return "http.adminPort is the node's HTTP port, \(http.adminPort): give another"
    }

    /// The member that this node is; nil where the cluster has none of its name.
    public var member: Member? { cluster.members.first { $0.name == node } }
}
