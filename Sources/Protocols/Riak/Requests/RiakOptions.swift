// The fields that several requests have under one name, each request with numbers of its own.

import CoteriePrimitives
import CoterieProtobuf
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore

/// A request about a bucket.
protocol RpbBucketed {
    var bucket: Data { get }
    var hasBucket: Bool { get }
    var type: Data { get }
    var hasType: Bool { get }
}

/// A request about a key.
protocol RpbKeyed: RpbBucketed {
    var key: Data { get }
    var hasKey: Bool { get }
    var timeout: UInt64 { get }
    var sloppyQuorum: Bool { get }
    var hasSloppyQuorum: Bool { get }
    var nVal: UInt64 { get }
    var hasNVal: Bool { get }
    var ordered: Data { get }
    var hasOrdered: Bool { get }
}

/// A write that may have an operation id.
protocol RpbNamed {
    var operationID: Data { get }
    var hasOperationID: Bool { get }
}

/// A read. An absent quorum has the schema's default, which stands for the bucket's.
protocol RpbRead {
    var r: UInt64 { get }
    var pr: UInt64 { get }
    var nodeConfirms: UInt64 { get }
    var basicQuorum: Bool { get }
    var hasBasicQuorum: Bool { get }
    var notfoundOk: Bool { get }
    var hasNotfoundOk: Bool { get }
}

/// A write.
protocol RpbWrite {
    var w: UInt64 { get }
    var dw: UInt64 { get }
    var pw: UInt64 { get }
    var nodeConfirms: UInt64 { get }
    var returnBody: Bool { get }
}

extension RpbGet: RpbKeyed, RpbRead {}
extension RpbFetch: RpbKeyed, RpbRead {}
extension RpbCounterRead: RpbRead {}
extension RpbPut: RpbKeyed, RpbWrite, RpbNamed {}
extension RpbUpdate: RpbKeyed, RpbWrite, RpbNamed {}
extension RpbCounterChange: RpbWrite {}
extension RpbDelete: RpbKeyed, RpbNamed {}
extension RpbListKeys: RpbBucketed {}
extension RpbIndexRequest: RpbBucketed {}

extension ByteBuffer {
    /// An optional field.
    init?(proto data: Data, if isPresent: Bool) {
        guard isPresent else { return nil }
        self.init(proto: data)
    }
}

extension RiakBucket {
    init(_ proto: some RpbBucketed) {
        self.init(bucket: ByteBuffer(proto: proto.bucket, if: proto.hasBucket))
        if proto.hasType { type = ByteBuffer(proto: proto.type) }
    }
}

/// A request's options as they are read. Some can be resolved only with the bucket type.
struct RiakOptions: Sendable {
    var given = RequestOptions()
    private var nodeConfirms: Quorum?
    /// What is wrong with a field that is well formed.
    private var refusal: String?

    init() {}

    init(_ proto: some RpbKeyed) throws(ProtobufError) {
        given.timeout = try TimeSpan(riak: proto.timeout)
        if proto.hasSloppyQuorum { given.sloppy = proto.sloppyQuorum }
        if proto.hasNVal { given.n = try narrow(proto.nVal, "n_val") }
        guard proto.hasOrdered else { return }
        given.ordered = OrderedMode(rawValue: String(decoding: proto.ordered, as: UTF8.self))
        if given.ordered == nil { refusal = "the field ordered must be \(OrderedMode.allowed)" }
    }

    mutating func add(id proto: some RpbNamed) {
        guard proto.hasOperationID else { return }
        given.operationID = OperationID(text: String(decoding: proto.operationID, as: UTF8.self))
        if given.operationID == nil { refusal = "the field operation_id must be \(OperationID.allowedText)" }
    }

    mutating func add(read proto: some RpbRead) throws(ProtobufError) {
        (given.r, given.pr) = try (Quorum(riak: proto.r), Quorum(riak: proto.pr))
        nodeConfirms = try Quorum(riak: proto.nodeConfirms)
        if proto.hasBasicQuorum { given.basicQuorum = proto.basicQuorum }
        if proto.hasNotfoundOk { given.notfoundOK = proto.notfoundOk }
    }

    mutating func add(write proto: some RpbWrite) throws(ProtobufError) {
        (given.w, given.dw, given.pw) = try (Quorum(riak: proto.w), Quorum(riak: proto.dw), Quorum(riak: proto.pw))
        nodeConfirms = try Quorum(riak: proto.nodeConfirms)
        given.returnBody = proto.returnBody
    }

    func resolved(for type: BucketType) throws(RiakError) -> RequestOptions {
        if let refusal { throw .bad(refusal) }
        guard nodeConfirms != .localQuorum else { throw .bad(RiakConventions.nodeConfirmsIsNotLocal) }
        var options = given
        options.nodeConfirms = nodeConfirms?.resolved(n: type.n)
        RiakConventions.replaceZeroQuorums(in: &options)
        return options
    }
}
