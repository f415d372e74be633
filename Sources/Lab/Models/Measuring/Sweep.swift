// Which quorums a run tries: `n=3,r=1..3,w=1..3`, and with `sloppy=both` each of them with and without fallbacks.
// `ordered=both` adds ordered commands, and `local=both` adds `local_quorum`.

import CoteriePrimitives
import CoterieRing

/// One choice of a sweep.
public struct QuorumSetting: Hashable, Sendable, Codable, CustomStringConvertible {
    public var n: Int
    public var r: Int
    public var w: Int
    /// Whether fallbacks count; nil: as the cluster has it.
    public var sloppy: Bool?
    /// Nil for quorums, so that their results read the same in every version.
    private var ordered: Bool?
    private var local: Bool?

    public init(n: Int, r: Int, w: Int, sloppy: Bool? = nil) {
        (self.n, self.r, self.w, self.sloppy) = (n, r, w, sloppy)
    }

    /// Every read and write is an ordered command, which waits for a majority.
    public static func ordered(n: Int) -> Self {
        var setting = Self(n: n, r: n / 2 + 1, w: n / 2 + 1)
        setting.ordered = true
        return setting
    }

    /// Reads and writes ask for `local_quorum`. `r` and `w` are the most that it can be.
    public static func local(n: Int, sloppy: Bool? = nil) -> Self {
        var setting = Self(n: n, r: n / 2 + 1, w: n / 2 + 1, sloppy: sloppy)
        setting.local = true
        return setting
    }

    public var isOrdered: Bool { ordered == true }
    public var isLocal: Bool { local == true }
    /// What its reads and writes ask for.
    public var quorums: (r: Quorum, w: Quorum) { isLocal ? (.localQuorum, .localQuorum) : (.count(r), .count(w)) }
    /// What it is called if `r` and `w` do not describe it.
    var word: String? { isOrdered ? "ordered" : isLocal ? Quorum.localQuorum.description : nil }

    public var description: String {
        "n=\(n) \(word ?? "r=\(r) w=\(w)")" + (sloppy.map { $0 ? " sloppy" : " strict" } ?? "")
    }
    /// Whether every read quorum meets every write quorum, while owners alone count.
    public var quorumsMeet: Bool { r + w > n && !isLocal }
}

/// All combinations of some values of N, R and W.
public struct Sweep: Hashable, Sendable {
    /// In the order in which they are tried.
    public let settings: [QuorumSetting]

    /// At most so many settings make one run.
    public static let mostSettings = 100

    /// Reads words NAME=VALUE or NAME=FROM..TO for n, r and w, separated by commas; r and w default to all of 1 to n. `sloppy`
    /// is true, false or both, and left to the cluster where it is not named. `ordered` is true (ordered commands instead of the
    /// quorums), false or both, and `local` is the same for `local_quorum`.
    ///
    /// - Parameter nodes: the members of the cluster; a key has no more replicas than that.
    public init(_ text: String, nodes: Int) throws(RejectedText) {
        var ranges: [String: ClosedRange<Int>] = [:]
        var switches: [String: [Bool]] = [:]
        for word in text.split(separator: ",", omittingEmptySubsequences: false) {
            let parts = word.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, ["n", "r", "w", "sloppy", "local", "ordered"].contains(parts[0]) else {
                throw RejectedText(
                    "has \"\(word)\", which is not n=…, r=…, w=…, sloppy=…, local=… or ordered=…: give n=3,r=1..3,w=1..3"
                )
            }
            let (name, value) = (parts[0], parts[1])
            guard ranges[name] == nil, switches[name] == nil else { throw RejectedText("names \(name) twice") }
            if ["sloppy", "local", "ordered"].contains(name) {
                switches[name] = try Self.choices(value, of: name)
            } else {
                ranges[name] = try Self.range(value, of: name)
            }
        }
        let sloppy: [Bool?] = switches["sloppy"] ?? [nil]
        let ordered = switches["ordered"] ?? [false]
        if ordered == [true], ranges["r"] != nil || ranges["w"] != nil || switches["sloppy"] != nil {
            throw RejectedText(
                "has r, w or sloppy, which ordered commands ignore: give ordered=both to measure quorums too")
        }
        let local = switches["local"] ?? [false]
        if local == [true], ranges["r"] != nil || ranges["w"] != nil {
            throw RejectedText("has r or w, which local_quorum replaces: give local=both to measure those too")
        }
        guard let replicas = ranges["n"] else { throw RejectedText("does not say n: give n=3, or n=1..3") }
        guard replicas.lowerBound >= 1, replicas.upperBound <= nodes else {
            throw RejectedText("asks for n=\(replicas.upperBound): allowed are 1 to \(nodes), the number of nodes")
        }
        var settings: [QuorumSetting] = []
        for n in replicas {
            for (name, range) in ranges.sorted(by: { $0.key < $1.key }) where name != "n" {
                guard range.lowerBound >= 1, range.upperBound <= n else {
                    throw RejectedText("asks for \(name)=\(range.upperBound) with n=\(n): allowed are 1 to \(n)")
                }
            }
            for r in ranges["r"] ?? 1 ... n where ordered.contains(false) && local.contains(false) {
                for w in ranges["w"] ?? 1 ... n {
                    for sloppy in sloppy {
                        settings.append(QuorumSetting(n: n, r: r, w: w, sloppy: sloppy))
                    }
                }
            }
            if local.contains(true) { settings += sloppy.map { .local(n: n, sloppy: $0) } }
            if ordered.contains(true) { settings.append(.ordered(n: n)) }
        }
        guard settings.count <= Self.mostSettings else {
            throw RejectedText("makes \(settings.count) settings: allowed are \(Self.mostSettings)")
        }
        self.settings = settings
    }

    private static func choices(_ text: String, of name: String) throws(RejectedText) -> [Bool] {
        switch text {
        case "true": [true]
        case "false": [false]
        case "both": [true, false]
        default: throw RejectedText("has \(name)=\(text): allowed are true, false and both")
        }
    }

    private static func range(_ text: String, of name: String) throws(RejectedText) -> ClosedRange<Int> {
        if let one = Int(text) { return one ... one }
        let ends = text.split(separator: ".", omittingEmptySubsequences: false)
        guard ends.count == 3, ends[1].isEmpty, let from = Int(ends[0]), let to = Int(ends[2]) else {
            throw RejectedText("has \(name)=\(text), which is neither a number nor a range such as 1..3")
        }
        guard from <= to else {
            throw RejectedText("has \(name)=\(text), which is empty: give the smaller number first")
        }
        return from ... to
    }
}
