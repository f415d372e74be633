// A local cluster grows and shrinks while it serves: a new process that the cluster takes in, or one that hands everything over.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOHTTP1

/// Adds nodes to the cluster in a directory, and removes them.
package struct LocalGrowth: Sendable {
    package let directory: LocalDirectory
    package let output: Output
    /// What stands in front of each line.
    var indent: String

    package init(directory: LocalDirectory, output: Output, indent: String = "") {
        self.directory = directory
        self.output = output
        self.indent = indent
    }

    /// Starts more nodes and has them taken in, with all else that is staged. Returns when they serve; their share of the slots is still
    /// on its way then. Throws, with nothing changed, where one cannot be started or is not taken in.
    @discardableResult
    package func add(_ count: Int = 1, zone: String = Member.defaultZone, weight: Int = 1) async throws -> [Member] {
        let lock = try directory.lockMembers()
        defer { withExtendedLifetime(lock) {} }
        let addition = try Addition(of: count, to: directory, zone: zone, weight: weight)
        if let failure = await addition.perform(output, indent: indent) { throw failure }
        return addition.members
    }

    /// Has nodes hand their slots over and leave, then deletes their data.
    package func remove(_ names: [String]) async throws {
        let lock = try directory.lockMembers()
        defer { withExtendedLifetime(lock) {} }
        let removal = try Removal(of: names, from: directory)
        if let failure = await removal.perform(output, indent: indent) { throw failure }
    }
}
