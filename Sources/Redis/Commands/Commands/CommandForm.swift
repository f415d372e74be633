// What is known of a command without running it. The dispatcher, `COMMAND` and the manual's table all come from this.

import CoteriePrimitives
import CoterieRedisTypes
import NIOCore

/// As Redis' documentation has them.
package enum CommandGroup: String, CaseIterable, Sendable {
    case string, bitmap, generic, hash, list, set
    case sortedSet = "sorted-set"
    case hyperloglog, transactions, scripting, pubsub, connection, server, cluster, coterie
}

/// Which words of a command are keys.
package struct KeyPlaces: Hashable, Sendable {
    /// As `COMMAND` tells them: 0 where there are none, and `last` from the end where it is negative.
    package let first: Int
    package let last: Int
    package let step: Int
    /// The place of a word that says how many further keys follow it.
    package let counter: Int?

    package init(first: Int = 0, last: Int = 0, step: Int = 1, counter: Int? = nil) {
        (self.first, self.last, self.step, self.counter) = (first, last, first == 0 ? 0 : step, counter)
    }

    package static let none = Self()
    package static let first = Self(first: 1, last: 1)
    package static let firstTwo = Self(first: 1, last: 2)
    package static let all = Self(first: 1, last: -1)
    package static let allButLast = Self(first: 1, last: -2)
    package static let everyOther = Self(first: 1, last: -1, step: 2)
    package static func counted(at place: Int) -> Self { Self(counter: place) }

    /// If the counter is wrong, only the other keys: the command refuses it in Redis' words, before it uses a key.
    package func places(in arguments: Arguments) -> [Int] {
        let fixed =
            first == 0 ? [] : Array(stride(from: first, through: last < 0 ? arguments.count + last : last, by: step))
        guard let counter, let count = arguments[counter].wholeNumber,
            (0 ..< Int64(arguments.count - counter)).contains(count)
        else { return fixed }
        return fixed + (counter + 1 ..< counter + 1 + Int(count))
    }
}

/// How many words a syntax allows, with the command's name. Words outside of brackets are required; `...` stands for more.
package func wordCounts(of syntax: String) -> ClosedRange<Int> {
    var (depth, outside) = (0, "")
    for character in syntax {
        if character == "[" { depth += 1 }
        if depth == 0 { outside.append(character) }
        if character == "]" { depth -= 1 }
    }
    let least = 1 + outside.split(separator: " ").count { $0 != "..." }
    return least ... (syntax.contains("[") || syntax.split(separator: " ").contains("...") ? .max : least)
}
