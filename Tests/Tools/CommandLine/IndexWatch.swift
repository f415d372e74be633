// Reads an index page by page, again and again, through one node after the other, while something is done to the cluster.

import CoterieRing
import Foundation
import NIOCore
import NIOHTTP1
import Synchronization

@testable import CoterieCommandSupport

/// Keys with entries in an index, and what the cluster tells of them.
final class IndexWatch: Sendable {
    private struct Page: Decodable {
        let keys: [String]
        let continuation: String?
    }

    private struct Findings {
        var isOver = false
        var passes = 0
        var faults: [String] = []
    }

    private let doors: [Endpoint]
    private let names = (0 ..< 120).map { "p\($0)" }
    private let findings = Mutex(Findings())

    /// - Parameter doors: HTTP doors of nodes that stay.
    init(_ doors: [Endpoint]) { self.doors = doors }

    func store() async throws {
        for (number, name) in names.enumerated() {
            var call = HTTPCall(
                endpoint: doors[number % doors.count], method: .PUT, path: "/buckets/people/keys/\(name)?w=all")
            call.headers = [("Content-Type", "text/plain"), ("X-Riak-Index-age_int", "\(number)")]
            call.body = ByteBuffer(string: "x")
            let answer = try await call.perform()
            guard answer.status == 204 else { return note("\(name) is not stored: \(answer.text)") }
        }
    }

    /// Reads until `end` is called, and then to the end of a pass.
    func run() async {
        var turn = 0
        while !findings.withLock({ $0.isOver }) {
            turn += 1
            let found = await pass(turn)
            findings.withLock { $0.passes += 1 }
            let missing = Set(names).subtracting(found).sorted()
            if !missing.isEmpty || found.count != names.count {
                note("pass \(turn) told \(found.count) of \(names.count) keys, without \(missing)")
            }
        }
    }

    /// What was wrong; nil where nothing was. To be called once `run` has returned.
    func verdict() -> (passes: Int, faults: [String]) { findings.withLock { ($0.passes, $0.faults) } }

    func end() { findings.withLock { $0.isOver = true } }

    private func pass(_ turn: Int) async -> [String] {
        var (found, continuation): ([String], String?) = ([], nil)
        var page = 0
        repeat {
            let door = doors[(turn + page) % doors.count]
            page += 1
            var path = "/buckets/people/index/age_int/0/999?max_results=25"
            if let continuation { path += "&continuation=\(continuation)" }
            do {
                let answer = try await HTTPCall(endpoint: door, path: path, timeout: .seconds(30)).perform()
                guard answer.status == 200 else {
                    note("\(door): \(answer.status) \(answer.text)")
                    return found
                }
                let part = try JSONDecoder().decode(Page.self, from: Data(answer.body.readableBytesView))
                found += part.keys
                continuation = part.continuation
            } catch {
                note("\(door): \(error)")
                return found
            }
        } while continuation != nil
        return found
    }

    private func note(_ fault: String) { findings.withLock { $0.faults.append(fault) } }
}
