// How passwords and tokens are stored: salted, under scrypt (RFC 7914).

import Crypto
import CryptoExtras
import Foundation

/// A secret's hash. Making and checking one takes a core for a good part of a second, so neither is done on an event loop.
public struct PasswordHash: Codable, Hashable, Sendable {
    /// The binary logarithm of scrypt's N. Each step doubles time and memory.
    public let cost: Int
    /// New with every password, so it also tells one password of a user from the next.
    public let salt: Data
    private let digest: Data

    /// N = 2^15, r = 8, p = 3, which takes 32 MiB.
    public static let defaultCost = 15
    public static let costs = 4 ... 20

    public init(of secret: String, cost: Int = defaultCost) throws {
        self.cost = cost
        salt = Self.randomBytes(16)
        digest = try Self.derive(secret, salt, cost).withUnsafeBytes { Data($0) }
    }

    /// A hash that no secret matches. An unknown user's login is checked against it, and so takes as long as a known user's.
    init(decoyOfCost cost: Int) {
        self.cost = cost
        salt = Self.randomBytes(16)
        digest = Self.randomBytes(32)
    }

    /// The library compares keys in constant time.
    public func matches(_ secret: String) -> Bool {
        Self.costs.contains(cost) && (try? Self.derive(secret, salt, cost)) == SymmetricKey(data: digest)
    }

    private static func derive(_ secret: String, _ salt: Data, _ cost: Int) throws -> SymmetricKey {
        try KDF.Scrypt.deriveKey(
            from: Data(secret.utf8), salt: salt, outputByteCount: 32, rounds: 1 << cost, blockSize: 8, parallelism: 3)
    }

    private static func randomBytes(_ count: Int) -> Data {
        SymmetricKey(size: SymmetricKeySize(bitCount: 8 * count)).withUnsafeBytes { Data($0) }
    }

    /// 128 random bits as hexadecimal digits, which need no quoting in a URL or a shell.
    public static func randomSecret() -> String {
        randomBytes(16).map { String(Int($0) | 0x100, radix: 16).dropFirst() }.joined()
    }
}
