// The users of a cluster: one value, stored as JSON under a key that no client can reach.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore

public struct User: Codable, Hashable, Sendable {
    public var password: PasswordHash
    /// For HTTP's `Bearer`.
    public var token: PasswordHash?
    public var grants: [Grant]
}

/// The content of a node's `admin.json`: makes a cluster's first administrator, or restores one. A cluster uses each file once.
public struct AdminSeed: Codable, Hashable, Sendable {
    /// Its name in a credentials directory.
    package static let fileName = "admin.json"

    public var user: String
    public var password: PasswordHash

    public init(user: String, password: PasswordHash) {
        self.user = user
        self.password = password
    }
}

public enum AccountChange: Hashable, Sendable {
    case add(PasswordHash, [Grant])
    case remove
    /// Also ends the user's token.
    case password(PasswordHash)
    case token(PasswordHash?)
    case grant(Grant)
    case revoke(Grant)
}

public struct Accounts: Codable, Hashable, Sendable {
    private var format = 1
    /// Grows with each change.
    public private(set) var version: UInt64 = 0
    public private(set) var users: [String: User] = [:]
    /// The salts of the seeds that were applied.
    private var usedSeeds: [Data] = []
    /// Nil until a node has recorded the members.
    package private(set) var history: MemberHistory?

    static let maxUsers = 1_000
    static let maxGrants = 100

    public init() {}

    /// Nil if the bytes are no accounts of a format that this version knows.
    public init?(json: some Sequence<UInt8>) {
        guard let accounts = try? JSONDecoder().decode(Self.self, from: Data(json)), accounts.format == 1 else {
            return nil
        }
        self = accounts
    }

    /// What the users' key holds; nil if a value cannot be read. There are siblings only after a majority of its owners was lost.
    public init?(newestOf object: CausalObject) {
        let values = object.siblings.map { sibling in
            (try? Content(decoding: sibling.payload)).flatMap { Accounts(json: $0.value.readableBytesView) }
        }
        guard !values.contains(nil) else { return nil }
        self = values.compactMap { $0 }.max { $0.version < $1.version } ?? Accounts()
    }

    public func json() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return Array(try encoder.encode(self))
    }

    // MARK: Where they are kept

    /// Its bucket's name is not UTF-8, so no grant can name it.
    public static let key = ObjectKey(
        type: ByteBuffer(string: "default"), bucket: ByteBuffer(bytes: [0xff] + "coterie-access".utf8),
        key: ByteBuffer(string: "users"))

    private static let bucket = key.prefixes.bucket

    /// Runs for every request.
    static func holds(_ key: borrowing ObjectKey) -> Bool {
        key.bytes.withUnsafeReadableBytes { bytes in
            // The byte behind "default" and its terminator sets almost all keys apart.
            bytes.count > 9 && bytes[9] == 0xff && bytes.starts(with: bucket.readableBytesView)
        }
    }

    static func holds(_ scope: Scope) -> Bool { scope.type == key.type && scope.bucket == key.bucket }

    // MARK: Changes

    /// Throws a `badRequest` for what can never be done, and an `operationRefused` for what these accounts do not allow.
    public mutating func apply(_ change: AccountChange, to name: String) throws(Failure) {
        var users = users
        users[name] = try Self.applying(change, to: users[name], named: name)
        guard users.count <= Self.maxUsers else {
            throw Failure(.operationRefused, "a cluster has at most \(Self.maxUsers) users")
        }
        guard users.values.contains(where: { $0.grants.contains(Grant(.admin)) }) else {
            throw Failure(.operationRefused, "\(name) is the last administrator: grant admin to another user first")
        }
        self.users = users
        version += 1
    }

    private static func applying(_ change: AccountChange, to user: User?, named name: String) throws(Failure) -> User? {
        if let problem = problem(ofName: name) { throw Failure(.badRequest, problem) }
        guard var user else {
            guard case .add(let password, let grants) = change else {
                throw Failure(.operationRefused, "there is no user \(name); coterie user list shows the users")
            }
            var user = User(password: password, grants: [])
            for grant in grants { try user.add(grant) }
            return user
        }
        switch change {
        case .add: throw Failure(.operationRefused, "there is a user \(name) already")
        case .remove: return nil
        case .password(let password): (user.password, user.token) = (password, nil)
        case .token(let token): user.token = token
        case .grant(let grant): try user.add(grant)
        case .revoke(let grant):
            guard user.grants.contains(grant) else {
                let held = user.grants.map { "\"\($0)\"" }.joined(separator: ", ")
                throw Failure(
                    .operationRefused, "\(name) has no grant \"\(grant)\"; \(name) has \(held.isEmpty ? "none" : held)")
            }
            user.grants.removeAll { $0 == grant }
        }
        return user
    }

    /// Makes the seed's user an administrator with the seed's password, unless that was done before.
    /// - Returns: whether anything has changed.
    public mutating func apply(_ seed: AdminSeed) -> Bool {
        guard !usedSeeds.contains(seed.password.salt) else { return false }
        usedSeeds.append(seed.password.salt)
        users[seed.user] = User(password: seed.password, grants: [Grant(.admin)])
        version += 1
        return true
    }

    /// Records who has joined or left. Accounts without a first administrator stay empty.
    package mutating func follow(_ layout: Layout, successors: [String: Int]) {
        var history = history ?? MemberHistory()
        let (hasMembersChanged, hasSuccessors) = (history.follow(layout), history.add(successors: successors))
        guard version > 0, hasMembersChanged || hasSuccessors else { return }
        self.history = history
        version += 1
    }

    public static func problem(ofName name: String) -> String? {
        guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._@-]{0,63}/.matchingSemantics(.unicodeScalar)) == nil else {
            return nil
        }
        return "a user's name has 1 to 64 ASCII letters, digits and ._@-, and begins with a letter or digit"
    }

    public static func problem(ofPassword password: String) -> String? {
        (8 ... 1_024).contains(password.utf8.count) ? nil : "a password has 8 to 1024 bytes"
    }
}

extension User {
    fileprivate mutating func add(_ grant: Grant) throws(Failure) {
        if let problem = grant.problem { throw Failure(.badRequest, problem) }
        if !grants.contains(grant) { grants.append(grant) }
        guard grants.count <= Accounts.maxGrants else {
            throw Failure(.operationRefused, "a user has at most \(Accounts.maxGrants) grants")
        }
    }
}
