import CoterieClient
import Testing

/// Only what `import CoterieClient` brings is used here.
@Suite struct ListingTests {
    @Test func eachKeyOfTheBucketComesOnce() async throws {
        try await withToys { client, _ in
            for number in 0 ..< 60 { try await client.bucket("carts").put("k\(number)", "x") }
            for number in 0 ..< 20 { try await client.bucket("others").put("o\(number)", "x") }
            try await client.bucket("carts").delete("k7")
            var found: [String] = []
            for try await key in client.bucket("carts").keys() { found.append(String(buffer: key)) }
            #expect(found.sorted() == (0 ..< 60).filter { $0 != 7 }.map { "k\($0)" }.sorted())
            var buckets: [String] = []
            for try await bucket in client.buckets() { buckets.append(bucket) }
            #expect(buckets.sorted() == ["carts", "others"])
        }
    }

    @Test func anIndexTellsTermsAndKeysWithinItsRange() async throws {
        try await withToys { client, _ in
            let people = client.bucket("people")
            for age in [9, 17, 18, 40, 130] {
                let indexes = [NamedValue("age_int", "\(age)"), NamedValue("name_bin", "n\(age)")]
                try await people.put("p\(age)", Content(ByteBuffer(string: "x"), indexes: indexes))
            }
            var found: [String] = []
            for try await entry in people.keys(index: "age_int", 17 ... 100) {
                found.append("\(String(buffer: entry.term)) \(String(buffer: entry.key))")
            }
            #expect(found.sorted() == ["17 p17", "18 p18", "40 p40"])
            var names = 0
            for try await _ in people.keys(index: "name_bin", from: "n1", through: "n2") { names += 1 }
            #expect(names == 3)
        }
    }

    @Test func aQueryIsSortedAndPaged() async throws {
        try await withToys { client, _ in
            let people = client.bucket("people")
            for age in [130, 9, 40, 18, 17] as [Int64] {
                try await people.put(
                    "p\(age)", Content(ByteBuffer()).indexed("age_int", age).indexed("odd_bin", "\(age % 2)"))
            }
            let first = try await people.query("age_int", 9 ... 100, limit: 3)
            #expect(first.entries.map { String(buffer: $0.term) } == ["9", "17", "18"])
            let second = try await people.query("age_int", 9 ... 100, limit: 3, after: first.continuation)
            #expect(second.entries.map { String(buffer: $0.key) } == ["p40"] && second.continuation == nil)
            #expect(
                try await people.query("odd_bin", equalTo: "1").entries.map { String(buffer: $0.key) } == ["p17", "p9"])
            await #expect(throws: CoterieError.self) { try await people.query("odd_bin", equalTo: "1", after: "?") }
            await #expect(throws: CoterieError.self) { try await people.query("odd_bin", equalTo: "1", limit: 0) }
        }
    }

    /// 500 keys are some 250 pages here; whoever wants one key gets one page of each partition on the way at most.
    @Test func nothingIsReadAheadOfASlowReader() async throws {
        try await withToys { client, toys in
            for number in 0 ..< 500 { try await client.bucket("carts").put("k\(number)", "x") }
            var keys = client.bucket("carts").keys().makeAsyncIterator()
            #expect(try await toys.pages() == 0)
            #expect(try await keys.next() != nil)
            #expect(try await toys.pages() == 1)
            for _ in 0 ..< 99 { _ = try await keys.next() }
            #expect(try #require(await toys.pages()) <= 60)
        }
    }

    @Test func aListingGoesOnWhereANodeIsLost() async throws {
        try await withToys { client, toys in
            for number in 0 ..< 200 { try await client.bucket("carts").put("k\(number)", "x") }
            var found: Set<String> = []
            for try await key in client.bucket("carts").keys() {
                #expect(found.insert(String(buffer: key)).inserted)
                if found.count == 50 { try await toys.kill(0) }
                if found.count == 100 { try await toys.kill(1) }
            }
            #expect(found.count == 200)
        }
    }

    @Test func aListingEndsWithAllOrWithAnError() async throws {
        try await withToys { client, toys in
            try await client.bucket("carts").put("k", "x")
            var unknown = client.bucket("carts", type: "nope").keys().makeAsyncIterator()
            #expect(await #expect(throws: CoterieError.self) { try await unknown.next() }?.code == .unknownBucketType)
            try await toys.answersNoPages()
            var late = client.bucket("carts").keys(pageTimeout: .milliseconds(50)).makeAsyncIterator()
            #expect(await #expect(throws: CoterieError.self) { try await late.next() }?.code == .timeout)
            let waiting = Task {
                for try await _ in client.bucket("carts").keys() {}
            }
            waiting.cancel()
            #expect(await #expect(throws: CoterieError.self) { try await waiting.value }?.code == .cancelled)
        }
    }
}
