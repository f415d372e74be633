// The YAML file that nodes are started with: the creation of the cluster, the same on every node, and settings.
// `coterie local up` writes one, every other command finds the nodes by it.
//
// Settings stay text here. Only a node knows which exist and what they take (`NodeSettings.load`).

import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import Foundation
import Yams

/// A cluster's definition and settings, as read from or written to YAML.
public struct ClusterFile: Sendable {
    public var cluster: ClusterDefinition
    /// Nodes that came later; each asks the others to be taken in. Their numbers are the cluster's to give, and 0 here.
    public var joined: [Member]
    /// The names of nodes of the creation that are gone.
    public var left: [String]
    /// What else the file says, in its order.
    public var settings: [SettingAssignment]
    /// The keys under which `settings` were read, with sections and empty ones.
    package private(set) var keys: [Key] = []

    /// A key outside of `cluster`, `joined` and `left`.
    package struct Key: Sendable {
        package enum Shape: Sendable { case empty, scalar, sequence, mapping }

        /// With its section: `limits.maxValueBytes`.
        package let name: String
        package let shape: Shape
        package let origin: SettingOrigin
        package let valueOrigin: SettingOrigin
    }

    public init(
        cluster: ClusterDefinition, joined: [Member] = [], left: [String] = [], settings: [SettingAssignment] = []
    ) {
        self.cluster = cluster
        self.joined = joined
        self.left = left
        self.settings = settings
    }

    /// The same once these nodes have left.
    public func without(_ names: [String]) -> ClusterFile {
        var rest = self
        rest.joined.removeAll { names.contains($0.name) }
        rest.left += cluster.members.map(\.name).filter { names.contains($0) && !left.contains($0) }
        return rest
    }

    /// The nodes that there should be now, as far as this file knows.
    public var nodes: [Member] { (cluster.members + joined).filter { !left.contains($0.name) } }

    /// Reads a file. Every error names the place in it.
    /// - Parameter types: those that bucket types may have.
    public static func read(
        _ path: String, types: TypeRegistry = .builtIn
    ) throws(SettingsError) -> ClusterFile {
        try ClusterFile(source: YAMLSource.read(path), types: types)
    }

    /// Reads a text; `path` is what errors call it.
    public init(parsing text: String, path: String, types: TypeRegistry = .builtIn) throws(SettingsError) {
        try self.init(source: YAMLSource(text: text, path: path), types: types)
    }

    private init(source: YAMLSource, types: TypeRegistry) throws(SettingsError) {
        let root = source.root ?? Node("")
        let pairs = try source.mapping(root, "the file")
        let section = ClusterSection(source: source, types: types.includingRedis)
        guard let cluster = pairs.first(where: { $0.key == "cluster" }) else {
            throw source.wrong("is missing: it names the cluster and its nodes", at: root, setting: "cluster")
        }
        self.init(cluster: try section.definition(in: cluster.value))
        for (key, keyNode, value) in pairs where key != "cluster" {
            if key == "joined" {
                joined = try section.joined(in: value)
            } else if key == "left" {
                left = try source.scalars(value, key)
            } else {
                try collect(key, keyNode, value, source)
            }
        }
    }

    /// Adds the setting called `name`, or all of the section called so. A sequence becomes a list with commas.
    private mutating func collect(
        _ name: String, _ keyNode: Node, _ value: Node, _ source: YAMLSource
    ) throws(SettingsError) {
        let origin = source.origin(of: value)
        func add(_ shape: Key.Shape, text: String? = nil) {
            keys.append(Key(name: name, shape: shape, origin: source.origin(of: keyNode), valueOrigin: origin))
            if let text { settings.append(SettingAssignment(SettingName(name), text, origin: origin)) }
        }
        switch value {
        case _ where source.isEmpty(value): add(.empty)
        case .sequence: add(.sequence, text: try source.scalars(value, name).joined(separator: ","))
        case .mapping where name == "durability": add(.scalar, text: try Self.durability(in: value, source))
        case .mapping:
            add(.mapping)
            for (key, keyNode, value) in try source.mapping(value, name) {
                try collect("\(name).\(key)", keyNode, value, source)
            }
        default: add(.scalar, text: try source.scalar(value, name))
        }
    }

    /// `durability: {interval: 100ms}` is the one value that may be written as a mapping.
    private static func durability(in value: Node, _ source: YAMLSource) throws(SettingsError) -> String {
        let pairs = try source.mapping(value, "durability")
        guard let pair = pairs.first, pairs.count == 1, pair.key == "interval" else {
            throw source.wrong(
                "is no durability: allowed are fsync, os, and {interval: 100ms}", at: value, setting: "durability")
        }
        return "interval:" + (try source.scalar(pair.value, "durability.interval"))
    }
}
