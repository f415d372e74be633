// A world without a workload, driven step by step as an operator's script drives a cluster.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// Requests and waits in virtual time. What does not come about is recorded as a violation.
final class OperatedCluster {
    let world: World
    var violations: [String] = []

    /// Returns when all nodes serve.
    init(_ world: World) {
        self.world = world
        awaitService()
    }

    func pass(_ span: TimeSpan) {
        let end = world.now + span.nanoseconds
        while world.now < end, world.step() {}
    }

    private func wait(until what: String, _ isSo: () -> Bool) {
        let end = world.now + TimeSpan.seconds(60).nanoseconds
        while !isSo() {
            guard world.now < end, world.step() else { return violations.append("waited in vain until \(what)") }
        }
    }

    func awaitService() {
        wait(until: "all nodes serve") { world.nodes.allSatisfy(\.isServing) && world.allMembersAreConnected }
        wait(until: "all nodes are seen alive") { world.allMembersAreAlive }
    }

    func awaitHints() { wait(until: "all hints are delivered") { world.hintsAreGone } }

    /// Makes all requests at once, and returns their results.
    private func ask(_ requests: [ClientRequest], through node: SimulatedNode) -> [ClientResult?] {
        world.asideReplies = [:]
        var tokens: [ReplyToken] = []
        for request in requests {
            world.callDoor(of: node, as: .aside(node: node.index)) { token in
                tokens.append(token)
                return .client(token, request)
            }
        }
        wait(until: "all requests are answered") { world.asideReplies?.count == requests.count }
        return tokens.map { world.asideReplies?[$0]?.result }
    }

    /// Writes without a context; returns the keys whose write was acknowledged.
    func tryToWrite(_ value: String, to keys: [ObjectKey], through node: SimulatedNode) -> [ObjectKey] {
        let put = Operation.put(Content(ByteBuffer(string: value)), context: nil, condition: nil)
        let results = ask(keys.map { ClientRequest(key: $0, operation: put) }, through: node)
        return zip(keys, results).filter { if case .stored? = $1 { true } else { false } }.map(\.0)
    }

    func write(_ value: String, to keys: [ObjectKey], through node: SimulatedNode) {
        if tryToWrite(value, to: keys, through: node) != keys { violations.append("a write was refused") }
    }

    /// The values of each key; nil where its read fails.
    func read(_ keys: [ObjectKey], _ quorum: Quorum, through node: SimulatedNode) -> [[String]?] {
        var options = RequestOptions()
        options.r = quorum
        return ask(keys.map { ClientRequest(key: $0, operation: .get, options: options) }, through: node).map {
            guard case .object(let object)? = $0 else { return nil }
            return object.siblings.compactMap { try? Content(decoding: $0.payload) }.map { String(buffer: $0.value) }
        }
    }

    /// Returns when nothing is left of the keys at any owner.
    func deleteAndReclaim(_ keys: [ObjectKey]) {
        awaitHints()
        var options = RequestOptions()
        (options.r, options.w) = (.all, .all)
        let delete = Operation.delete(context: nil, condition: nil)
        _ = ask(keys.map { ClientRequest(key: $0, operation: delete, options: options) }, through: world.nodes[0])
        let places = keys.compactMap { world.keys.firstIndex(of: $0) }
        wait(until: "all tombstones are reclaimed") { places.allSatisfy(isGone) }
        // The removals reach the disks.
        pass(.milliseconds(300))
    }

    private func isGone(_ place: Int) -> Bool {
        guard let group = world.place(of: place)?.group else { return true }
        let key = world.keys[place].bytes
        return world.owners(of: place).allSatisfy { $0.engine?.keys(in: group, from: key, limit: 1) != [key] }
    }
}
