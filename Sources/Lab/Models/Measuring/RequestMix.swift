// What clients do. The five that have a name are core workloads of YCSB (Cooper et al., "Benchmarking Cloud Serving Systems with
// YCSB", SoCC 2010, table 2); others are read from YCSB's own files (RequestMix+Properties.swift).

import CoteriePrimitives

/// A mix of operations over keys of unequal popularity.
public struct RequestMix: Hashable, Sendable, Codable {
    /// How keys are chosen.
    public enum Popularity: String, Hashable, Sendable, Codable, CaseIterable {
        /// Each as likely.
        case uniform
        /// A few keys get most requests, spread over all.
        case zipfian
        /// As zipfian, the newest first.
        case latest
    }

    public enum Operation: Sendable, Hashable {
        case read, update, insert
        /// A read, and an update of the same key when it is answered.
        case readModifyWrite
    }

    public var name: String
    /// How often each operation is drawn, relative to the others.
    public var read = 0.0
    public var update = 0.0
    public var insert = 0.0
    public var readModifyWrite = 0.0
    public var popularity = Popularity.zipfian
    /// Keys at the beginning, and bytes of a value, where the workload says.
    public var keys: Int?
    public var valueSize: Int?

    public init(name: String) { self.name = name }

    /// The operation for a number 0 ..< 1.
    public func operation(for number: Double) -> Operation {
        let number = number * (read + update + insert + readModifyWrite)
        if number < read { return .read }
        if number < read + update { return .update }
        return number < read + update + insert || readModifyWrite == 0 ? .insert : .readModifyWrite
    }
}

extension RequestMix {
    private init(_ name: String, _ popularity: Popularity = .zipfian, _ change: (inout RequestMix) -> Void) {
        self.init(name: name)
        self.popularity = popularity
        change(&self)
    }

    /// A session store: half reads, half updates.
    public static let a = RequestMix("ycsb-a") { ($0.read, $0.update) = (0.5, 0.5) }
    /// Tags on photographs: mostly reads.
    public static let b = RequestMix("ycsb-b") { ($0.read, $0.update) = (0.95, 0.05) }
    /// User profiles, made elsewhere: reads alone.
    public static let c = RequestMix("ycsb-c") { $0.read = 1 }
    /// News: what was inserted last is read most.
    public static let d = RequestMix("ycsb-d", .latest) { ($0.read, $0.insert) = (0.95, 0.05) }
    /// User records: read, changed and written.
    public static let f = RequestMix("ycsb-f") { ($0.read, $0.readModifyWrite) = (0.5, 0.5) }

    /// All that have a name.
    public static let core = [a, b, c, d, f]

    /// Why there is no workload E.
    static let noScans =
        "scans keys in their order. Here they lie by their hashes: a scan asks every partition, and neither R nor W decides "
        + "what it sees"

    /// The one that is called so; nil where none is.
    public init?(named name: String) throws(RejectedText) {
        if name == "ycsb-e" {
            throw RejectedText(
                "\(Self.noScans); allowed are \(Self.core.map(\.name).joined(separator: ", ")) and files")
        }
        guard let known = Self.core.first(where: { $0.name == name }) else { return nil }
        self = known
    }
}
