// Redis' commands as procedures on database 1, whose keys are all in one group.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

func databaseKey(_ name: String) -> ObjectKey {
    ObjectKey(type: RedisDatabase.typeName, bucket: RedisDatabase.bucketName(1), key: name)
}

/// One ordered procedure. The first command's key is its home.
func transaction(_ commands: [String]..., isWrite: Bool = true, rights: Procedure.Rights = .all) -> ClientRequest {
    let body = RedisProcedure(.commands(commands.map { Arguments($0.map { ByteBuffer(string: $0) }) }))
    var options = RequestOptions()
    (options.procedure, options.ordered) = (Procedure(body.canonicalBytes(), rights: rights), .all)
    let update = Operation.update(RedisOperation.procedure(.conditional).canonicalBytes(), context: nil, id: nil)
    return ClientRequest(key: databaseKey(commands[0][1]), operation: isWrite ? update : .get, options: options)
}

func plainSet(_ name: String, _ value: String, _ lifetime: RedisOperation.Lifetime = .forEver) -> ClientRequest {
    let operation = RedisOperation.assign(ByteBuffer(string: value), lifetime)
    return ClientRequest(key: databaseKey(name), operation: .update(operation.canonicalBytes(), context: nil, id: nil))
}

/// An element of a list that is a page by itself.
func pageElement(_ number: Int) -> String { "\(number)" + String(repeating: ".", count: 1_600) }

extension ClientReply {
    /// Of a procedure.
    var replies: [RESPValue]? { answer.flatMap { try? ProcedureAnswer(decoding: $0, as: "an answer") }?.replies }
}

extension TestCluster {
    var databaseGroup: Group { layout.group(for: databaseKey(""), n: 3) }
    var databaseOwners: [Int] { layout.preferenceList(for: databaseGroup).primaries.map { Int($0.rawValue) } }

    /// The records of pages at all owners, tombstones included.
    var pageCount: Int {
        databaseOwners.flatMap { self[$0].engine.keys(in: databaseGroup, from: ByteBuffer(), limit: .max) }
            .count { ObjectKey(encoded: $0)?.isPage == true }
    }
}

extension BucketType {
    static let redisDatabases = [
        BucketType(name: "default", n: 3, kind: .siblings),
        BucketType(name: RedisDatabase.typeName, n: 3, kind: .redis),
    ]
}
