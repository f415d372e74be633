// The table of commands, what clients are told of it, and the documentation.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRedisCommands
import Foundation
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct CommandTableTests {
    /// The page's table has a row for each group, and a row for each reason to refuse.
    @Test func thePageNamesWhatThereIsAndNoMore() throws {
        let root = Repository.root
        let page = try String(
            contentsOf: root.appending(path: "docs/clients/redis.md"), encoding: .utf8)
        for group in CommandGroup.allCases {
            let names = Command.all.filter { $0.group == group }.map { "`\($0.name)`" }.joined(separator: " ")
            #expect(page.contains("| \(group.rawValue) | \(names) |"), "| \(group.rawValue) | \(names) |")
        }
        for refused in Refused.all {
            let row = "| \(refused.names.map { "`\($0)`" }.joined(separator: " ")) | \(refused.reason) |"
            #expect(page.contains(row), "\(row)")
        }
    }

    @Test func eachCommandThatAScriptCannotCallHasAReason() {
        let unavailable = Command.all.filter { $0.data == nil || $0.group == .scripting }.map(\.name)
        #expect(unavailable.sorted() == Refused.inScripts.flatMap(\.names).sorted())
    }

    @Test func noCommandIsBothServedAndRefused() {
        let names = Command.all.map(\.name) + Refused.all.flatMap(\.names)
        #expect(Set(names).count == names.count)
        #expect(
            Command.all.allSatisfy { $0.name.utf8.count <= 16 && Command.named(ByteBuffer(string: $0.name)) != nil })
    }

    @Test(
        arguments: [
            ("GET", 2, (1, 1, 1)), ("SET", -3, (1, 1, 1)), ("MSET", -3, (1, -1, 2)), ("DEL", -2, (1, -1, 1)),
            ("SMOVE", 4, (1, 2, 1)), ("ZADD", -4, (1, 1, 1)), ("PING", -1, (0, 0, 0)), ("DBSIZE", 1, (0, 0, 0)),
        ] as [(String, Int, (Int, Int, Int))])
    func aritiesAndPlacesOfKeysAreThoseOfRedis(_ name: String, _ arity: Int, _ places: (Int, Int, Int)) throws {
        let command = try #require(Command.named(ByteBuffer(string: name.lowercased())))
        #expect(command.arity == arity)
        #expect((command.keys.first, command.keys.last, command.keys.step) == places)
    }

    /// Whatever words follow: one answer, and the connection goes on.
    @Test(
        arguments: Command.all.filter { !$0.waitsForOthers && !$0.name.hasSuffix("SUBSCRIBE") }.map(\.name)
            .filter { $0 != "QUIT" && $0 != "MULTI" })
    func anyWordsAreAnswered(_ name: String) throws {
        let client = try Conversation()
        var random = SeededGenerator(seed: name.utf8.reduce(0) { $0 &* 31 &+ UInt64($1) })
        let words = [
            "s", "h", "z", "n", "p", "t", "nothing", "", "0", "1", "-1", "9223372036854775807", "-9223372036854775808",
            "1e300", "nan", "inf", "(1", "*", "[", "NX", "XX", "GT", "GET", "EX", "PX", "EXAT", "MATCH", "COUNT",
            "LIMIT",
            "WITHSCORES", "BYSCORE", "REV", "CONTEXT", "R", "TIMEOUT", "DOCS", "INFO", "AUTH", "SETNAME",
        ]
        for line in ["SADD s a b", "HSET h f 1", "ZADD z 1 a", "INCR n", "PFADD p a", "SET t text"] {
            _ = try client.say(line + "\r\n")
        }
        let least = try #require(Command.named(ByteBuffer(string: name))).words.lowerBound
        for _ in 0 ..< 150 {
            let count = max(1, least - 1 + random.below(5))
            let given = [name] + (1 ..< count + 1).map { _ in random.pick(words) ?? "" }
            let answer = try client.say(Conversation.command(given) + "PING\r\n")
            #expect(answer.hasSuffix("+PONG\r\n") && answer.count > 7, "\(given): \(answer)")
        }
    }
}

private func + (a: ByteBuffer, b: String) -> ByteBuffer {
    var all = a
    all.writeString(b)
    return all
}
