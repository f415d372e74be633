// Real processes that are started at other addresses.

import CoterieClient
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

extension ServedCluster {
    /// Returns when all members have each other at these places.
    fileprivate func awaitPlaces(_ places: [Int]) async throws {
        for place in places {
            let isThere = await eventually {
                guard let ran = try? await run("cluster status --json --node \(http(place))") else { return false }
                return places.allSatisfy { ran.output.contains(peer($0)) && ran.output.contains(http($0)) }
            }
            try #require(isThere, "\(logs)")
        }
    }
}

@Suite(.serialized) struct MovingMemberTests {
    /// n3 dials nobody, so it is found only because it says where it is.
    @Test func foundersMoveOneByOneAndAnOpenClientFollows() async throws {
        let cluster = try ServedCluster()
        try await cluster.start()
        let client = try CoterieClient(configuration: CoterieClient.Configuration(seeds: [cluster.peer(1)]))
        try await client.bucket("b").put("k", "v")
        var places = [1, 2, 3]
        for (number, place) in [(3, 6), (1, 4), (2, 5)] {
            await cluster.stop("n\(number)")
            try cluster.serve("n\(number)", "--config cluster.yaml \(cluster.flags(place))")
            places[number - 1] = place
            try await cluster.awaitPlaces(places)
            let hasFollowed = await eventually {
                (try? await client.bucket("b").get("k", options: RequestOptions(r: .all))) != nil
                    && client.layout?.member(named: "n\(number)")?.peer.description == cluster.peer(place)
            }
            #expect(hasFollowed)
        }
        await client.close()
    }

    @Test(arguments: [[4, 5, 6], [2, 3, 1]]) func allMembersOfASecuredClusterMoveAtOnce(to places: [Int]) async throws {
        let cluster = try ServedCluster()
        try await cluster.secure()
        try await cluster.start()
        try await cluster.succeedSoon("put b k v --data .")
        await cluster.stop("n1", "n2", "n3")
        try cluster.writeFile(places)
        try await cluster.start()
        for name in ["n1", "n2", "n3"] { try await cluster.awaitLog("new layout", of: name) }
        try await cluster.awaitPlaces(places)
        #expect(try await cluster.succeedSoon("get b k --r all --data .").hasPrefix("v"))
    }

    @Test func aJoinedNodeMovesOnItsOwnDirectoryAndOnNoOther() async throws {
        let cluster = try ServedCluster()
        try await cluster.start()
        try cluster.serve("n4", "--join \(cluster.peer(1)) \(cluster.flags(4))")
        try await cluster.succeedSoon("cluster commit --data .")
        try await cluster.awaitLog("msg=serving", of: "n4")
        await cluster.stop("n4")
        let impostor = try await cluster.run(
            "serve --node n4 --data other --join \(cluster.peer(1)) \(cluster.flags(7))")
        #expect(impostor.status == 78 && impostor.errors.contains("start it on its own data directory"))
        try cluster.serve("n4", cluster.flags(5))
        try await cluster.awaitPlaces([1, 2, 3, 5])
        await cluster.stop("n4")
        try cluster.serve("n4", "")
        try await cluster.awaitLog("peer=\(cluster.peer(5))", of: "n4")
    }
}
