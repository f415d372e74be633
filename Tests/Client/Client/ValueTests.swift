import CoterieClient
import CoterieWire
import Synchronization
import Testing

@Suite struct ValueTests {
    private struct Profile: Codable, Equatable {
        var name: String
        var friends: [String]
    }

    @Test func aProgramsOwnValuesAreStoredAndMerged() async throws {
        try await withToys { client, _ in
            let profiles = client.bucket("profiles").values(of: Profile.self)
            try await profiles.put("alice", Profile(name: "Alice", friends: ["bob"]))
            try await profiles.put("alice", Profile(name: "Alice", friends: ["carol"]))
            let both = try await profiles.get("alice")
            #expect(both.values.count == 2)
            let several = #expect(throws: CoterieError.self) { try both.only }
            #expect(several?.code == .hasSiblings)
            let written = try await profiles.update("alice") { a, b in
                Profile(name: max(a.name, b.name), friends: Set(a.friends + b.friends).sorted())
            } _: { profile in
                Profile(name: "Alice", friends: (profile?.friends ?? []) + ["dave"])
            }
            #expect(written.isWritten)
            #expect(try await profiles.get("alice").only?.friends == ["bob", "carol", "dave"])
            // Others read JSON.
            let raw = try await client.bucket("profiles").get("alice").only
            #expect(raw?.contentType == "application/json")
            #expect(raw.map { String(buffer: $0.value) } == #"{"friends":["bob","carol","dave"],"name":"Alice"}"#)

            try await profiles.update("alice", merging: { a, _ in a }) { _ in nil }
            #expect(try await profiles.get("alice").isEmpty)
        }
    }

    @Test func anUpdateOfTheValueAloneKeepsWhatGoesWithIt() async throws {
        struct First: Resolver {
            func resolve(_ siblings: [Content]) -> Content { siblings[0] }
        }
        try await withToys { client, _ in
            let (bucket, numbers) = (client.bucket("numbers"), client.bucket("numbers").values(of: Int.self))
            var first = Content(ByteBuffer(string: "1")).indexed("city_bin", "London")
            (first.metadata, first.links) = ([NamedValue("by", "ada")], [Link(bucket: "b", key: "k", tag: "t")])
            try await bucket.put("n", first)
            try await numbers.update("n") { ($0 ?? 0) + 1 }
            try await numbers.update("n", merging: max) { ($0 ?? 0) + 1 }
            try await bucket.update("n") { _ in "4" }
            try await bucket.update("n", resolving: First()) { _ in "5" }
            let kept = try #require(try await bucket.get("n").only)
            #expect(kept.indexes == first.indexes && kept.metadata == first.metadata && kept.links == first.links)

            try await bucket.put("n", first.indexed("city_bin", "Paris"))
            try await numbers.update("n", merging: max) { $0 }
            let merged = try #require(try await bucket.get("n").only)
            #expect(merged.indexes.map(\.value).sorted() == ["London", "Paris"] && merged.metadata == first.metadata)

            try await bucket.update("n") { _ in Content(ByteBuffer(string: "6")) }
            #expect(try await bucket.get("n").only?.indexes == [])
        }
    }

    @Test func whatIsNoSuchValueIsAnErrorThatSaysSo() async throws {
        try await withToys { client, _ in
            try await client.bucket("profiles").put("bob", "milk")
            let profiles = client.bucket("profiles").values(of: Profile.self)
            let error = await #expect(throws: CoterieError.self) { try await profiles.get("bob") }
            #expect(error?.code == .unreadableContent && error?.message.contains("is no Profile") == true)
            let update = await #expect(throws: CoterieError.self) {
                try await profiles.update("bob", merging: { a, _ in a }) { $0 }
            }
            #expect(update?.code == .unreadableContent && update?.outcome == .notApplied)
        }
    }

    /// What a session has read or written of a key is the floor of its next read of that key, and of no other.
    @Test func aSessionCarriesWhatItHasSeen() async throws {
        try await withToys { client, toys in
            let floors = Mutex<[String?]>([])
            try await toys.conducts { _, request in
                if request.request.operation == .get {
                    floors.withLock { $0.append(request.request.options.floor.map { "\($0)" }) }
                }
                return .serve
            }
            let session = client.session(maxKeys: 8)
            let notes = session.bucket("notes")
            _ = try await notes.get("alice")
            let stored = try await notes.put("alice", "one")
            _ = try await notes.get("alice")
            // Somebody else writes; what was read since then is the floor, too.
            let other = try await client.bucket("notes").put("alice", "two")
            let read = try await notes.get("alice")
            _ = try await notes.get("alice", atLeast: stored.context)
            _ = try await notes.get("bob")
            session.saw(other.context)
            #expect(read.values.count == 2)
            let seen = floors.withLock { $0 }
            #expect(seen.count == 5 && seen[0] == nil && seen[4] == nil)
            #expect(seen[1] != nil && seen[2] == seen[1] && seen[3] != seen[2])

            // Of many keys the latest are remembered, and those that are met again.
            for number in 0 ..< 20 {
                _ = try await notes.put("k\(number)", "x")
                _ = try await notes.get("alice")
            }
            floors.withLock { $0 = [] }
            for key in ["alice", "k19", "k0"] { _ = try await notes.get(key) }
            #expect(floors.withLock { $0.map { $0 != nil } } == [true, true, false])
        }
    }
}
