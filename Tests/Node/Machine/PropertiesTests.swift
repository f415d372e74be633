// Which of an operator's overrides hold for a key.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@Suite struct PropertiesTests {
    @Test func thoseOfItsBucketComeBeforeThoseOfItsType() throws {
        let cluster = try TestCluster()
        func set(_ bucket: String, r: Quorum?, token: UInt64) {
            let prefix = ObjectKey(type: "default", bucket: bucket, key: "k").prefixes.bucket
            let change = PropertiesChange(bucket: prefix, patch: PropertiesPatch([.r], of: BucketProperties(r: r)))
            cluster.feed(.setProperties(ReplyToken(rawValue: token), change), to: MemberNumber(1))
            cluster.settle()
        }
        func quorums() -> [Int?] {
            [("default", "a\0"), ("default", "a"), ("sets", "a\0")].map {
                let request = ClientRequest(key: ObjectKey(type: $0, bucket: $1, key: "k"), operation: .get)
                return cluster.call(2, request).receipt.asked.quorum
            }
        }
        set("a\0", r: .one, token: 900)
        #expect(quorums() == [1, 2, 2])
        set("", r: .all, token: 901)
        #expect(quorums() == [1, 3, 2])
        cluster.restart(2)
        cluster.settle()
        #expect(quorums() == [1, 3, 2])
        set("", r: nil, token: 902)
        #expect(quorums() == [1, 2, 2])
    }

    /// Options are resolved once for a run of like requests.
    @Test func theNextRequestFollowsAChangeAndItsOwnChoices() throws {
        let cluster = try TestCluster()
        let key = ObjectKey(type: "default", bucket: "a", key: "k")
        func quorum(r: Quorum? = nil) -> Int {
            var options = RequestOptions()
            options.r = r
            return cluster.call(2, ClientRequest(key: key, operation: .get, options: options)).receipt.asked.quorum
        }
        #expect([quorum(), quorum(r: .all), quorum()] == [2, 3, 2])
        let change = PropertiesChange(
            bucket: key.prefixes.bucket, patch: PropertiesPatch([.r], of: BucketProperties(r: .one)))
        cluster.feed(.setProperties(ReplyToken(rawValue: 900), change), to: MemberNumber(1))
        cluster.settle()
        #expect(quorum() == 1)
    }
}
