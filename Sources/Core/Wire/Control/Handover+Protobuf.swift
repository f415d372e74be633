// Rebuild and handover: the request of a scan, and the reports of a transition.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension Scan: ProtobufConvertible {
    package init(proto: ProtoScan) throws(ProtobufError) {
        try self.init(
            exchange: proto.exchange, epoch: Epoch(proto.epoch), group: Group(proto: (proto.partition, proto.n)),
            start: ByteBuffer(proto: proto.start), maxBytes: narrow(proto.maxBytes, "max_bytes"),
            attempt: proto.attempt, takesUnvouched: proto.takesUnvouched)
    }

    package func fill(_ proto: inout ProtoScan) {
        (proto.exchange, proto.epoch) = (exchange, epoch.rawValue)
        (proto.partition, proto.n) = group.proto
        (proto.start, proto.maxBytes) = (start.proto, UInt64(maxBytes))
        (proto.attempt, proto.takesUnvouched) = (attempt, takesUnvouched)
    }
}

extension HandoverDone: ProtobufConvertible {
    package init(proto: ProtoHandoverDone) throws(ProtobufError) {
        try self.init(
            epoch: Epoch(proto.epoch), partition: PartitionIndex(proto: proto.partition),
            slot: Int(narrow(proto.slot, "slot", to: UInt8.self)), attempt: proto.attempt)
    }

    package func fill(_ proto: inout ProtoHandoverDone) {
        (proto.epoch, proto.attempt) = (epoch.rawValue, attempt)
        (proto.partition, proto.slot) = (partition.proto, UInt64(slot))
    }
}

extension TransitionReport: ProtobufConvertible {
    package init(proto: ProtoTransitionReport) throws(ProtobufError) {
        try self.init(
            epoch: Epoch(proto.epoch), complete: Array(protos: proto.complete),
            learnt: proto.learnt.map(MemberNumber.init(proto:)), void: proto.void)
    }

    package func fill(_ proto: inout ProtoTransitionReport) {
        (proto.epoch, proto.void) = (epoch.rawValue, void)
        (proto.complete, proto.learnt) = (complete.map(\.proto), learnt.map(\.proto))
    }
}

extension TransitionReport.Completion: ProtobufConvertible {
    package init(proto: ProtoTransitionReport.Completion) throws(ProtobufError) {
        self.init(try PartitionIndex(proto: proto.partition), attempt: proto.attempt)
    }

    package func fill(_ proto: inout ProtoTransitionReport.Completion) {
        (proto.partition, proto.attempt) = (partition.proto, attempt)
    }
}
