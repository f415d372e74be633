// The one table of commands: the dispatcher, COMMAND and the documentation come from it.

import CoterieGateway
import CoteriePrimitives
import NIOCore

/// One command. A class: each request takes it in hand, and it has a dozen parts.
final class Command: Sendable {
    /// As Redis' documentation has them.
    enum Group: String, CaseIterable, Sendable {
        case string, generic, hash, set
        case sortedSet = "sorted-set"
        case hyperloglog, connection, server, coterie
    }

    /// Which of its words are keys.
    enum Keys: Sendable {
        case none
        case first
        case firstTwo
        case all
        /// All, of which it writes only the first.
        case destinationAndSources
        /// Every other one, from the first.
        case everyOther
        /// No word, and yet all that there are.
        case everything
    }

    typealias Perform = @Sendable (RESPClient) -> (Arguments) throws(RESPError) -> Step

    let name: String
    /// What follows the name, for people.
    let syntax: String
    /// How many words it has, with its name.
    let words: ClosedRange<Int>
    let group: Group
    let keys: Keys
    let isWrite: Bool
    let needsLogin: Bool
    /// Whether these arguments make it set a TTL; nil for a command that never does.
    let setsTTL: (@Sendable (Arguments) -> Bool)?
    /// Whether these arguments make it a write that depends on nothing that the key held; nil for a command that never is one.
    private let isPlainWrite: (@Sendable (Arguments) -> Bool)?
    let summary: String
    let perform: Perform

    /// Words outside of brackets in `syntax` are required; `...` stands for more of them.
    init(
        _ name: String, _ syntax: String, _ group: Group, keys: Keys = .first, writes: Bool = false,
        needsLogin: Bool = true,
        setsTTL: (@Sendable (Arguments) -> Bool)? = nil, isPlainWrite: (@Sendable (Arguments) -> Bool)? = nil,
        _ summary: String, _ perform: @escaping Perform
    ) {
        self.name = name
        self.syntax = syntax
        self.group = group
        self.keys = keys
        isWrite = writes
        self.needsLogin = needsLogin
        self.setsTTL = setsTTL
        self.isPlainWrite = isPlainWrite
        self.summary = summary
        self.perform = perform
        let least = 1 + Self.required(syntax)
        words = least ... (syntax.contains("[") || syntax.contains("...") ? .max : least)
    }

    private static func required(_ syntax: String) -> Int {
        var depth = 0
        var outside = ""
        for character in syntax {
            if character == "[" { depth += 1 }
            if depth == 0 { outside.append(character) }
            if character == "]" { depth -= 1 }
        }
        return outside.split(separator: " ").count { $0 != "..." }
    }

    /// Whether its requests are ordered commands unless `ordered` is off. It must agree with the traits of their operations.
    func isOrdered(_ arguments: Arguments) -> Bool { isWrite && isPlainWrite?(arguments) != true }

    var hasManyKeys: Bool {
        switch keys {
        case .all, .destinationAndSources, .everyOther: true
        case .none, .first, .firstTwo, .everything: false
        }
    }

    /// As Redis counts: negative where there may be more.
    var arity: Int { words.upperBound == .max ? -words.lowerBound : words.lowerBound }

    /// The first key's place, the last one's, and the step between them, as Redis tells them.
    var keyPlaces: (first: Int, last: Int, step: Int) {
        switch keys {
        case .none, .everything: (0, 0, 0)
        case .first: (1, 1, 1)
        case .firstTwo: (1, 2, 1)
        case .all, .destinationAndSources: (1, -1, 1)
        case .everyOther: (1, -1, 2)
        }
    }

    func reach(of arguments: inout Arguments) -> Reach {
        func names(_ places: StrideTo<Int>) -> [KeyMark] { places.map { KeyMark(RESPClient.key(arguments[$0])) } }
        switch keys {
        case .none: return .nothing
        case .everything: return .everything
        case .first: return .key(arguments.makeKey(), isWrite: isWrite)
        case .firstTwo: return .keys(names(stride(from: 1, to: 3, by: 1)), isWrite: isWrite)
        case .all, .destinationAndSources:
            return .keys(names(stride(from: 1, to: arguments.count, by: 1)), isWrite: isWrite)
        case .everyOther: return .keys(names(stride(from: 1, to: arguments.count, by: 2)), isWrite: isWrite)
        }
    }
}

extension Command {
    static let all = strings + keys + hashes + sets + sortedSets + sketches + connection + server + own

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { (Word($0.name), $0) })

    static func named(_ name: ByteBuffer) -> Command? { byName[Word(name)] }
}
