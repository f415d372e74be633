// The YAML file that nodes are started with: the creation of the cluster, the same on every node, and settings.
// `coterie local up` writes one, every other command finds the nodes by it.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import Foundation
import Yams

/// One setting with its value as text, and where it was given.
public struct SettingAssignment: Sendable {
    public let setting: Setting
    public let text: String
    public let origin: SettingOrigin

    public init(_ setting: Setting, _ text: String, origin: SettingOrigin) {
        self.setting = setting
        self.text = text
        self.origin = origin
    }
}

/// A cluster's definition and settings, as read from or written to YAML.
public struct ClusterFile: Sendable {
    public var cluster: ClusterDefinition
    /// Nodes that came later; each asks the others to be taken in. Their numbers are the cluster's to give, and 0 here.
    public var joined: [Member]
    /// The names of nodes of the creation that are gone.
    public var left: [String]
    /// What else the file says, in its order.
    public var settings: [SettingAssignment]
    /// Former settings that the file names.
    var ignored: [String] = []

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
        var cluster: ClusterDefinition?
        var joined: [Member] = []
        var left: [String] = []
        var settings: [SettingAssignment] = []
        var ignored: [String] = []
        let root = source.root ?? Node("")
        let section = ClusterSection(source: source, types: types.includingRedis)
        for (key, keyNode, value) in try source.mapping(root, "the file") {
            if key == "cluster" {
                cluster = try section.definition(in: value)
            } else if key == "joined" {
                joined = try section.joined(in: value)
            } else if key == "left" {
                left = try source.sequence(value, key).map { (item) throws(SettingsError) in
                    try source.scalar(item, key)
                }
            } else {
                try Self.collect(key, keyNode, value, source, into: &settings, ignoring: &ignored)
            }
        }
        guard let cluster else {
            throw source.wrong("is missing: it names the cluster and its nodes", at: root, setting: "cluster")
        }
        self.cluster = cluster
        self.joined = joined
        self.left = left
        self.settings = settings
        self.ignored = ignored
    }

    /// Adds the setting called `name`, or all of the section called so.
    private static func collect(
        _ name: String, _ keyNode: Node, _ value: Node, _ source: YAMLSource, into settings: inout [SettingAssignment],
        ignoring ignored: inout [String]
    ) throws(SettingsError) {
        if let setting = SettingsTable.named(name) {
            if source.isEmpty(value) { return }
            let text = try text(of: value, for: setting, source)
            var trial = SettingsTable.defaults
            do throws(RejectedText) {
                try setting.set(text, in: &trial)
            } catch {
                throw source.wrong(error.reason, at: value, setting: name, value: text)
            }
            settings.append(SettingAssignment(setting, text, origin: source.origin(of: value)))
            return
        }
        if SettingsTable.removed.contains(name) { return ignored.append(name) }
        guard SettingsTable.sections.contains(name) else {
            throw source.wrong(
                "is no setting" + NearestName.suggestion(for: name, among: SettingsTable.knownKeys(beside: name)),
                at: keyNode, value: name)
        }
        for (key, keyNode, value) in try source.mapping(value, name) {
            try collect("\(name).\(key)", keyNode, value, source, into: &settings, ignoring: &ignored)
        }
    }

    /// A list may be written as a sequence. `durability: {interval: 100ms}` is the one value that may be written as a mapping.
    private static func text(
        of value: Node, for setting: Setting, _ source: YAMLSource
    ) throws(SettingsError) -> String {
        if case .list = setting.kind, case .sequence(let items) = value {
            return try items.map { (item) throws(SettingsError) in try source.scalar(item, setting.name) }
                .joined(separator: ",")
        }
        guard case .durability = setting.kind, case .mapping = value else {
            return try source.scalar(value, setting.name)
        }
        let pairs = try source.mapping(value, setting.name)
        guard let pair = pairs.first, pairs.count == 1, pair.key == "interval" else {
            throw source.wrong(
                "is no durability: allowed are fsync, os, and {interval: 100ms}", at: value, setting: setting.name)
        }
        return "interval:" + (try source.scalar(pair.value, "\(setting.name).interval"))
    }
}
