// The life of pages: who gets them, who keeps them, and that none is forgotten.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct PageTests {
    let owner = Owner()

    @Test(arguments: Paged.allCases, ["DEL", "SET", "expiry", "RENAME", "STORE"])
    func noPageOutlivesItsKey(family: Paged, ending: String) throws {
        try owner.run(family.adding(0 ..< 600, to: "k", length: 400))
        try #require(owner.pages.count > 128)
        switch ending {
        case "DEL": try owner.run("DEL k")
        case "SET": try owner.runPlainly("SET k v")
        case "RENAME":
            try owner.run("SET other v")
            try owner.run("RENAME other k")
        case "STORE": try owner.run("SUNIONSTORE k absent")
        default:
            try owner.run("PEXPIRE k 5")
            owner.pass(milliseconds: 5)
            #expect(try owner.run(family.counting("k")) == .count(0))
            try owner.apply(.end, to: "k")
        }
        #expect(try owner.collect("k") > 1)
        #expect(owner.pages.isEmpty)
        #expect(try owner.run("GET k") == (["SET", "RENAME"].contains(ending) ? .string("v") : .null))
    }

    @Test(arguments: Paged.allCases) func aKeyThatIsWrittenAfterItsExpiryLeavesItsOldPages(family: Paged) throws {
        try owner.run(family.adding(0 ..< 300, to: "k"))
        try owner.run("PEXPIRE k 5")
        owner.pass(milliseconds: 5)
        try owner.run(family.adding(1_000 ..< 1_400, to: "k"))
        #expect(try owner.collect("k") > 0)
        #expect(try owner.run(family.counting("k")) == .count(400))
        #expect(try owner.run("TTL k") == .integer(-1))
        try owner.checkTree(of: "k")
    }

    @Test(arguments: Paged.allCases) func renameKeepsThePagesAndTheTTL(family: Paged) throws {
        try owner.run(family.adding(0 ..< 400, to: "old"))
        try owner.run("EXPIRE old 100")
        let (content, pages) = (try owner.run(family.reading("old")), owner.pages)
        #expect(try owner.run("RENAME old new") == .ok)
        #expect(owner.pages.count { pages[$0.key] != $0.value } == 1, "only the root names its owner")
        #expect(try owner.collect("old") == 0)
        #expect(try owner.run(family.reading("new")) == content)
        #expect(try owner.run("TTL new") == .count(100))
        #expect(try owner.run("EXISTS old") == .count(0))
        try owner.checkTree(of: "new")
    }

    @Test(arguments: Paged.allCases) func aLeftoverOfTheOldNameSparesARenamedTree(family: Paged) throws {
        let other = Owner(member: 2)
        try owner.run(family.adding(0 ..< 400, to: "old"))
        let content = try owner.run(family.reading("old"))
        other.merge(from: owner)
        try other.runPlainly("SET old v")
        try owner.run("RENAME old new")
        owner.merge(from: other)
        #expect(try owner.collect("old") == 1)
        #expect(try owner.run(family.reading("new")) == content)
        #expect(try owner.run("GET old") == .string("v"))
    }

    @Test(arguments: Paged.allCases) func aCopyHasPagesOfItsOwn(family: Paged) throws {
        try owner.run(family.adding(0 ..< 400, to: "k"))
        let content = try owner.run(family.reading("k"))
        #expect(try owner.run("COPY k copy") == .count(1))
        try owner.run("DEL k")
        try owner.collect("k")
        #expect(try owner.run(family.reading("copy")) == content)
        try owner.checkTree(of: "copy")
    }

    @Test(arguments: [Paged.set, .hash, .sortedSet]) func aLargeObjectMovesIntoPagesAtItsFirstOrderedWrite(
        family: Paged
    ) throws {
        let names = (0 ..< 700).map { ByteBuffer(string: Paged.name($0)) }
        let operation: RedisOperation =
            switch family {
            case .hash: .fields(names.enumerated().map { RedisPair($1, ByteBuffer(string: "\($0)")) })
            case .sortedSet: .scores(names.enumerated().map { RedisScore($1, Double($0)) })
            default: .addMembers(ElementList(names))
            }
        try owner.apply(operation, to: "k")
        try owner.apply(.setLifetime(WallTime(milliseconds: 2_000_000)), to: "k")
        let fresh = Owner()
        try fresh.run(family.adding(0 ..< 700, to: "k"))
        #expect(try owner.run(family.reading("k")).texts.sorted() == fresh.run(family.reading("k")).texts.sorted())
        #expect(owner.pages.isEmpty)

        for each in [owner, fresh] { #expect(try each.run(family.adding([700], to: "k")) == .count(1)) }
        #expect(try owner.checkTree(of: "k") != nil)
        #expect(try #require(owner.objects[owner.key("k")]).siblings.count < 5)
        #expect(try owner.run(family.reading("k")) == fresh.run(family.reading("k")))
        #expect(try owner.run("PEXPIRETIME k") == .count(2_000_000))
    }

    @Test(arguments: [Paged.set, .hash, .sortedSet], [false, true])
    func elementsBesideATreeAreTakenIn(family: Paged, isRenamed: Bool) throws {
        let other = Owner(member: 2)
        try owner.run(family.adding(0 ..< 10, to: "k"))
        other.merge(from: owner)
        try other.runPlainly(family.adding([5, 1_000], to: "k").joined(separator: " "))
        try owner.run(family.adding(10 ..< 400, to: "k"))
        owner.merge(from: other)
        #expect(try owner.run(family.counting("k")) == .count(401))
        let name = isRenamed ? "new" : "k"
        try owner.run(isRenamed ? ["RENAME", "k", "new"] : family.adding([0], to: "k"))
        #expect(owner.objects[owner.key(name)]?.siblings.count == 1)
        #expect(try owner.run(family.counting(name)) == .count(401))
        try owner.checkTree(of: name)
    }

    @Test(arguments: [(Paged.set, "SSCAN", "SREM"), (.hash, "HSCAN", "HDEL"), (.sortedSet, "ZSCAN", "ZREM")])
    func aScanFindsAllThatStayed(family: Paged, scan: String, removal: String) throws {
        try owner.run(family.adding(0 ..< 800, to: "k"))
        var (cursor, found, calls) = ("0", Set<String>(), 0)
        repeat {
            let page = try owner.run("\(scan) k \(cursor) COUNT 25").texts
            #expect(page.count <= 1 + 2 * 26)
            (cursor, calls) = (page[0], calls + 1)
            found.formUnion(page.dropFirst())
            try owner.run([removal, "k"] + (0 ..< 12).map { Paged.name(400 + calls * 12 + $0) })
            try owner.run(family.adding(2_000 + calls * 8 ..< 2_008 + calls * 8, to: "k"))
        } while cursor != "0"
        #expect(calls > 15)
        #expect(found.isSuperset(of: (0 ..< 400).map { Paged.name($0) }))
    }

    private static func commands(of family: Paged) -> [String] {
        let name = Paged.name(150)
        return switch family {
        case .list:
            [
                "LLEN k", "LINDEX k 150", "LRANGE k -9 -1", "LPOS k \(Paged.name(3))", "LPUSH k a", "RPUSH k a",
                "LPOP k", "RPOP k", "LSET k 99 a", "LMOVE k k LEFT RIGHT",
            ]
        case .set:
            [
                "SCARD k", "SISMEMBER k \(name)", "SSCAN k 2000000000", "SRANDMEMBER k", "SINTER k small", "SADD k a",
                "SREM k \(name)", "SPOP k",
            ]
        case .hash:
            ["HLEN k", "HGET k \(name)", "HSCAN k 2000000000", "HSET k a b", "HINCRBY k \(name) 1", "HDEL k \(name)"]
        case .sortedSet:
            [
                "ZCARD k", "ZSCORE k \(name)", "ZRANK k \(name)", "ZCOUNT k 7 250", "ZRANGE k 100 105",
                "ZSCAN k 2000000000",
                "ZRANGEBYSCORE k 5 +inf LIMIT 200 5", "ZADD k 77 a", "ZINCRBY k 90 \(name)", "ZPOPMAX k",
                "ZREM k \(name)",
            ]
        }
    }

    @Test(arguments: Paged.allCases, [300, 9_600]) func oneElementTakesAFewRecordsOfEachLevel(family: Paged, size: Int)
        throws
    {
        try owner.run(family.adding(0 ..< size, to: "k"))
        try owner.run("SADD small \(Paged.name(7))")
        let height = try #require(try owner.checkTree(of: "k"))
        #expect(height <= (size == 300 ? 2 : 3))
        for command in Self.commands(of: family) {
            #expect(try !owner.run(command).isError)
            // At most three paths, with a neighbour here and there.
            #expect(owner.touched.count <= 3 + 4 * height, "\(command.prefix(20))")
        }
        try owner.run(family.counting("k"))
        #expect(owner.touched.count == 2)
    }

    @Test(arguments: Paged.allCases) func aMissingPageIsAnErrorAndTheKeyCanBeDeleted(family: Paged) throws {
        try owner.run(family.adding(0 ..< 300, to: "k"))
        let (whole, content) = (owner.objects, try owner.run(family.reading("k")))
        var errors = 0
        for page in owner.pages.keys.sorted().prefix(6) {
            owner.objects = whole
            owner.objects[page] = nil
            let answer = try owner.run(family.reading("k"))
            #expect(answer == content || answer == .error(TreePages.torn))
            if answer.isError { errors += 1 }
            #expect(try owner.run("DEL k") == .count(1))
            #expect(try owner.collect("k") > 0)
        }
        #expect(errors > 0)
    }

    /// An owner that has missed writes holds pages of different times.
    @Test(arguments: Paged.allCases) func stalePagesNeverTrap(family: Paged) throws {
        var (random, history, torn) = (SeededGenerator(seed: 1), [[ObjectKey: CausalObject]](), 0)
        try owner.run(family.adding(0 ..< 300, to: "k"))
        for round in 0 ..< 4 {
            history.append(owner.objects)
            try owner.run(family.adding(300 + 20 * round ..< 320 + 20 * round, to: "k"))
            for command in Self.commands(of: family) { try owner.run(command) }
        }
        let (latest, pages) = (owner.objects, owner.pages.keys.sorted())
        for _ in 0 ..< 15 * seedsFactor {
            var mixed = latest
            for page in pages where random.chance(1, in: 5) { mixed[page] = random.pick(history)?[page] }
            for command in Self.commands(of: family) + [family.reading("k")] {
                owner.objects = mixed
                let answer = try owner.run(command)
                if answer.isError { torn += 1 }
                #expect(!answer.isError || answer == .error(TreePages.torn))
            }
        }
        #expect(torn > 0)
    }
}
