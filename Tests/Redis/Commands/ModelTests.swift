// Random commands against arrays and dictionaries, while a collection grows to several levels and shrinks to nothing.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct ModelTests {
    private static let seeds = Array(0 ..< UInt64(seedsFactor))
    private static let steps = 120

    /// - Parameter step: is told whether the collection is to grow, and returns its size.
    private func growAndShrink(_ owner: Owner, _ step: (_ grows: Bool) throws -> Int) throws {
        var (height, size, steps) = (0, 0, 0)
        while steps < Self.steps || size > 0 {
            size = try step(steps < Self.steps)
            steps += 1
            try owner.collect("k")
            if steps % 8 == 0 { height = max(height, try owner.checkTree(of: "k") ?? 0) }
        }
        #expect(height >= 2)
        #expect(try owner.run("EXISTS k") == .count(0))
        #expect(owner.pages.isEmpty)
    }

    /// Some are longer than a page.
    private static func name(_ number: Int) -> String {
        Paged.name(number, length: number % 97 == 0 ? 3_000 : number % 5 * 90)
    }

    @Test(arguments: seeds) func list(seed: UInt64) throws {
        var (random, model, owner) = (SeededGenerator(seed: seed), [String](), Owner())
        try growAndShrink(owner) { grows in
            let (name, place) = (Self.name(random.below(200)), random.below(model.count + 1))
            let count = 1 + random.below(grows ? 8 : 60)
            if grows {
                let (names, isLeft) = (
                    (0 ... random.below(70)).map { _ in Self.name(random.below(200)) }, random.chance(1, in: 2)
                )
                model = isLeft ? names.reversed() + model : model + names
                try #require(try owner.run([isLeft ? "LPUSH" : "RPUSH", "k"] + names) == .count(model.count))
            }
            let found = model.indices.filter { model[$0] == name }
            switch random.below(6) {
            case 0:
                try #require(try owner.run("LPOP k \(count)") == .strings(model.prefix(count)))
                model = Array(model.dropFirst(count))
            case 1:
                try #require(try owner.run("RPOP k \(count)") == .strings(model.suffix(count).reversed()))
                model = model.dropLast(count)
            case 2:
                try #require(try owner.run("LTRIM k \(count) \(-count)") == .ok)
                model = model.dropFirst(count).dropLast(count - 1).map { $0 }
            case 3:
                try #require(try owner.run("LREM k -3 \(name)") == .count(min(3, found.count)))
                for place in found.suffix(3).reversed() { model.remove(at: place) }
            case 4:
                if let first = found.first { model.insert("new", at: first + 1) }
                try #require(try owner.run("LINSERT k AFTER \(name) new") == .count(found.isEmpty ? -1 : model.count))
            default:
                try #require(try owner.run("LSET k \(place) \(name)").isError == (place == model.count))
                if place < model.count { model[place] = name }
            }
            try #require(
                try owner.run("LRANGE k \(place) \(place + 40)") == .strings(model.dropFirst(place).prefix(41)))
            try #require(try owner.run("LLEN k") == .count(model.count))
            return model.count
        }
    }

    @Test(arguments: seeds, [Paged.set, .hash]) func setOrHash(seed: UInt64, family: Paged) throws {
        var (random, model, owner) = (SeededGenerator(seed: seed), [String: String](), Owner())
        let isSet = family == .set
        try growAndShrink(owner) { grows in
            let names = (0 ... random.below(24)).map { _ in Self.name(random.below(3_000)) }
            if grows {
                let (before, value) = (model.count, "\(random.below(100))")
                for name in names { model[name] = value }
                let words = isSet ? ["SADD", "k"] + names : ["HSET", "k"] + names.flatMap { [$0, value] }
                try #require(try owner.run(words) == .count(model.count - before))
            }
            let doomed = try owner.run("\(isSet ? "SRANDMEMBER" : "HRANDFIELD") k \(grows ? 1 : 50)").texts
            try #require(doomed.count == min(model.count, grows ? 1 : 50))
            for name in doomed { try #require(model.removeValue(forKey: name) != nil) }
            try #require(try owner.run([isSet ? "SREM" : "HDEL", "k", "absent"] + doomed) == .count(doomed.count))
            let expected = names.map { name in isSet ? (model[name] == nil ? "0" : "1") : model[name] ?? "nil" }
            try #require(try owner.run([isSet ? "SMISMEMBER" : "HMGET", "k"] + names).texts == expected)
            try #require(try owner.run(family.counting("k")) == .count(model.count))
            if random.chance(1, in: 20) {
                try #require(try owner.run(isSet ? "SMEMBERS k" : "HKEYS k").texts.sorted() == model.keys.sorted())
            }
            return model.count
        }
    }

    @Test(arguments: seeds) func sortedSet(seed: UInt64) throws {
        var (random, model, owner) = (SeededGenerator(seed: seed), [String: Int](), Owner())
        try growAndShrink(owner) { grows in
            if grows {
                let scores = (0 ... random.below(16)).map { _ in
                    (Self.name(random.below(1_500)), random.below(200) - 100)
                }
                let before = model.count
                for (name, score) in scores { model[name] = score }
                try #require(
                    try owner.run(["ZADD", "k"] + scores.flatMap { ["\($1)", $0] }) == .count(model.count - before))
            }
            let sorted = model.sorted { ($0.value, $0.key) < ($1.value, $1.key) }
            let (rank, score, count) = (random.below(sorted.count), random.below(200) - 100, grows ? 1 : 30)
            try #require(try owner.run("ZRANK k \(sorted[rank].key)") == .count(rank))
            try #require(try owner.run("ZCOUNT k (\(score) +inf") == .count(sorted.count { $0.value > score }))
            let page = sorted.filter { $0.value <= score }.reversed().dropFirst(2).prefix(9)
            try #require(
                try owner.run("ZRANGE k \(score) -inf BYSCORE REV LIMIT 2 9 WITHSCORES").texts
                    == page.flatMap { [$0, "\($1)"] })
            let pops = random.chance(1, in: 2)
            let doomed = sorted.dropFirst(pops ? 0 : rank).prefix(count)
            let answer = try owner.run(pops ? "ZPOPMIN k \(count)" : "ZREMRANGEBYRANK k \(rank) \(rank + count - 1)")
            try #require(answer.texts == (pops ? doomed.flatMap { [$0, "\($1)"] } : ["\(doomed.count)"]))
            for (name, _) in doomed { model[name] = nil }
            return model.count
        }
    }
}
