// Real processes that are started at other addresses.

import CoterieTestSupport
import CoterieClient
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

@testable import CoterieOperatingCommands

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

    /// Starts n1 on the directory `copy`, and expects it to end because of its addresses. Returns its log.
    @discardableResult
    fileprivate func expectRefusalOfCopy(_ flags: String) async throws -> String {
        let line = "serve --node n1 --data copy \(flags)"
        let copy = try Binary.start(line.split(separator: " ").map(String.init), in: scratch)
        _ = await eventually { !copy.process.isRunning }
        if copy.process.isRunning { kill(copy.process.processIdentifier, SIGKILL) }
        let ran = await copy.end()
        try #require(ran.status == 78 && ran.errors.contains("add --move"), "\(line): \(ran.errors)")
        return ran.errors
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
            try cluster.serve("n\(number)", "--config cluster.yaml \(cluster.flags(place)) --move")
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
        try await cluster.start("--config cluster.yaml --move")
        for name in ["n1", "n2", "n3"] { try await cluster.awaitLog("new layout", of: name) }
        try await cluster.awaitPlaces(places)
        #expect(try await cluster.succeedSoon("get b k --r all --data .").hasPrefix("v"))
    }

    @Test func aCopyOfADataDirectoryMovesNobody() async throws {
        let cluster = try ServedCluster()
        try await cluster.start()
        await cluster.stop("n1")
        try FileManager.default.copyItem(atPath: cluster.scratch.path + "/n1", toPath: cluster.scratch.path + "/copy")
        try cluster.writeFile([4, 2, 3])
        for flags in [
            cluster.flags(4), "--peer \(cluster.peer(4))", "--http \(cluster.http(4))", "--config cluster.yaml",
        ] {
            #expect(try await !cluster.expectRefusalOfCopy(flags).contains("msg=serving"))
        }
        try await cluster.start("--config cluster.yaml --move")
        try await cluster.awaitPlaces([4, 2, 3])
        await cluster.stop("n1")
        // The copy agrees with its own layout, and n1 dials the others.
        #expect(try await cluster.expectRefusalOfCopy("").contains("the cluster has n1 at"))
        try await cluster.start()
        try await cluster.awaitPlaces([4, 2, 3])
    }

    @Test func aLocalClusterMovesOnlyWhenAsked() async throws {
        try await Scratch.withCluster(nodes: 1, ["--partitions", "2"]) { scratch in
            let old = try scratch.cluster().members[0].http
            let new = "127.0.0.1:\(try #require(PortCheck.freeBasePort(nodes: 1)) + 1_001)"
            try #require(try await Binary.run(["local", "down"], in: scratch).status == 0)
            let file = ".coterie/cluster.yaml"
            try scratch.write(scratch.read(file).replacing("\(old)", with: new), to: file)
            let refused = try await Binary.run(["local", "up", "--detach"], in: scratch)
            #expect(refused.status == 78 && refused.errors.contains("add --move"), "\(refused.errors)")
            let moved = try await Binary.run(["local", "up", "--detach", "--move"], in: scratch)
            #expect(moved.status == 0, "\(moved.errors)")
            #expect(await eventually { scratch.read(".coterie/n1/log").contains("new layout") })
        }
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
        try cluster.serve("n4", cluster.flags(5) + " --move")
        try await cluster.awaitPlaces([1, 2, 3, 5])
        await cluster.stop("n4")
        try cluster.serve("n4", "")
        try await cluster.awaitLog("peer=\(cluster.peer(5))", of: "n4")
    }
}
