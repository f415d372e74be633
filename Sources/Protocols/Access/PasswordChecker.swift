// Checks secrets against their hashes: slowly the first time, quickly after that, and ever more slowly for somebody who guesses.
//
// What must hold: a guesser learns nothing faster than the delays allow. A secret that was right before is recognised at once, so an answer
// that does not come at once would give a wrong guess away. Therefore the attempts of one host at one user take turns, the right ones too.
// Other hosts do not wait, so a guesser cannot lock a user out from elsewhere.

import Crypto
import Dispatch
import Foundation

actor PasswordChecker {
    enum Verdict { case right, wrong, busy }

    /// Whose attempts take turns.
    struct Source: Hashable {
        let host: String
        let user: String
    }

    private typealias Fingerprint = HMAC<SHA256>.MAC

    private struct Record {
        var guesses = 0
        /// The last wrong secret, and how often it has come again. A client with an outdated password guesses nothing, so it holds up nobody.
        var stale: (secret: Fingerprint, repeats: Int)?
        var notBefore = ContinuousClock.now
        var waiting = 0
        var lastTurn: Task<Verdict, Never>?
    }

    /// Failures that cost no more than the hash.
    private static let freeFailures = 3
    /// Attempts that may wait for a source which has used those up.
    private static let waitingAfterFailures = 4
    private static let mostHashes = (ofHost: 16, ofAll: 64)
    private static let mostRecords = 10_000
    private static let memory = Duration.seconds(600)

    private let fingerprintKey = SymmetricKey(size: .bits256)
    /// By salt.
    private var verified: [Data: Fingerprint] = [:]
    private var records: [Source: Record] = [:]
    private var hashesByHost: [String: Int] = [:]
    /// One thread, so logins never take more than one core.
    private let thread = DispatchQueue(label: "coterie.passwords")
    private let sleep: @Sendable (Duration) async -> Void

    init(sleep: @escaping @Sendable (Duration) async -> Void = { try? await Task.sleep(for: $0) }) {
        self.sleep = sleep
    }

    /// The pause after so many failures: none at first, then 250 ms, doubling up to 2 s.
    static func delay(afterFailures failures: Int) -> Duration {
        failures < freeFailures ? .zero : .milliseconds(250 << min(failures - freeFailures, 3))
    }

    func hash(_ secret: String, cost: Int) async -> PasswordHash? {
        await onThread { try? PasswordHash(of: secret, cost: cost) }
    }

    func check(_ secret: String, against hash: PasswordHash, from source: Source) async -> Verdict {
        let fingerprint = HMAC<SHA256>.authenticationCode(for: hash.salt + Data(secret.utf8), using: fingerprintKey)
        var record = record(of: source)
        if record.waiting == 0, record.notBefore <= .now, verified[hash.salt] == fingerprint { return .right }
        if let stale = record.stale, stale.secret == fingerprint {
            records[source]?.stale?.repeats += 1
            await sleep(Self.delay(afterFailures: record.guesses + stale.repeats))
            return .wrong
        }
        let turn = Task { [before = record.lastTurn] in
            _ = await before?.value
            return await takeTurn(secret, fingerprint, hash, source)
        }
        (record.waiting, record.lastTurn) = (record.waiting + 1, turn)
        if records.count >= Self.mostRecords { forgetRecords() }
        records[source] = record
        return await turn.value
    }

    private func record(of source: Source) -> Record {
        records[source].flatMap { $0.waiting > 0 || $0.notBefore + Self.memory > .now ? $0 : nil } ?? Record()
    }

    private func takeTurn(_ secret: String, _ fingerprint: Fingerprint, _ hash: PasswordHash, _ source: Source) async
        -> Verdict
    {
        defer { endTurn(of: source) }
        let record = record(of: source)
        if record.stale?.secret == fingerprint { return .wrong }
        if record.guesses >= Self.freeFailures, record.waiting > Self.waitingAfterFailures { return .busy }
        if record.notBefore > .now { await sleep(record.notBefore - .now) }
        if verified[hash.salt] == fingerprint { return .right }
        guard let isRight = await compute(secret, hash, for: source.host) else { return .busy }
        if isRight {
            verified[hash.salt] = fingerprint
            return .right
        }
        records[source]?.guesses += 1
        records[source]?.stale = (fingerprint, 0)
        records[source]?.notBefore = .now + Self.delay(afterFailures: record.guesses + 1)
        return .wrong
    }

    private func endTurn(of source: Source) {
        records[source]?.waiting -= 1
        guard let record = records[source], record.waiting == 0 else { return }
        if record.guesses == 0 { records[source] = nil } else { records[source]?.lastTurn = nil }
    }

    /// Nil if too many hashes wait.
    private func compute(_ secret: String, _ hash: PasswordHash, for host: String) async -> Bool? {
        guard hashesByHost[host, default: 0] < Self.mostHashes.ofHost,
            hashesByHost.values.reduce(0, +) < Self.mostHashes.ofAll
        else { return nil }
        hashesByHost[host, default: 0] += 1
        defer { hashesByHost[host] = hashesByHost[host].flatMap { $0 > 1 ? $0 - 1 : nil } }
        return await onThread { hash.matches(secret) }
    }

    private func onThread<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { done in thread.async { done.resume(returning: work()) } }
    }

    /// Drops the older half of those that nobody waits for.
    private func forgetRecords() {
        let idle = records.filter { $0.value.waiting == 0 }.sorted { $0.value.notBefore < $1.value.notBefore }
        for (source, _) in idle.prefix(Self.mostRecords / 2) { records[source] = nil }
    }
}
