// `coterie type drop` and `coterie bucket drop`, on real processes of which one is away.

import CoterieTestSupport
import CoteriePrimitives
import Foundation
import Testing

@Suite(.serialized) struct DropCommandTests {
    @Test func aTypeIsDroppedWhileANodeIsAwayAndIsCreatedAgainEmpty() async throws {
        let cluster = try ServedCluster()
        try await cluster.start()
        try await cluster.succeed("type create stock type=bcounter --data .")
        try await cluster.succeedSoon("bcounter add shop lamps 3 --type stock --w all --data .")
        await cluster.stop("n3")
        let unconfirmed = try await cluster.run("type drop stock --data .")
        #expect(unconfirmed.status == 64 && unconfirmed.errors.contains("confirm with --yes"))
        #expect(try await cluster.run("type drop stok --yes --data .").errors.contains("did you mean \"stock\"?"))
        #expect(try await cluster.succeed("type drop stock --yes --data .").contains("once n3 has returned"))
        #expect(try await !cluster.succeed("type list --data .").contains("stock"))
        try await cluster.start()
        try await cluster.succeed("type create stock type=counter --data .")
        #expect(try await cluster.succeedSoon("counter get shop lamps --type stock --r all --data .") == "0\n")
        #expect(try await cluster.succeed("type drop stock --yes --data .").contains("the name is free\n"))
    }

    @Test func aBucketIsDroppedWhileANodeIsAwayAndItsNeighboursStay() async throws {
        let cluster = try ServedCluster()
        let port = cluster.base - 999
        try cluster.serve("n1", "--config cluster.yaml --resp-port \(port)")
        try await cluster.start()
        for line in ["put b k1 v", "put b k2 v", "put b k2 w", "put bb k1 v", "counter incr b k1"] {
            try await cluster.succeed("\(line) --w all --data .")
        }
        #expect(try await askRedis(port, ["SET a 1", "SADD s x"], lines: 2) == ["+OK", ":1"])
        await cluster.stop("n3")
        #expect(try await cluster.run("bucket drop b --data .").status == 64)
        #expect(try await cluster.run("bucket drop b --type bcounters --yes --data .").status == 6)
        let dropped = try await cluster.run("bucket drop b --yes --data .")
        #expect(dropped.output == "default/b: deleted 2 keys\n" && dropped.errors.contains("n3 could not list"))
        try await cluster.succeed("bucket drop redis --type redis --yes --data .")
        try await cluster.start()
        for key in ["k1", "k2"] {
            #expect(await eventually { (try? await cluster.run("get b \(key) --r all --data ."))?.status == 3 })
        }
        #expect(try await askRedis(port, ["EXISTS a s"], lines: 1) == [":0"])
        try await cluster.succeed("get bb k1 --data .")
        #expect(try await cluster.succeed("bucket drop b --type counters --yes --data .").contains("deleted"))
        #expect(try await cluster.succeed("counter get b k1 --data .") == "0\n")
    }
}
