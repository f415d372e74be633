// The records of index entries are a stored format.

import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieReplica

@Suite struct IndexEntryKeyTests {
    private let entry = IndexEntryKey(ObjectKey(type: "t", bucket: "b\0", key: "k"), NamedValue("A_bin", "x"))

    @Test func theRecordsNeverChange() {
        let end = "\0\u{1}"
        let bucket = Array("t\(end)b\0".utf8) + [0xff, 0, 1]
        let expected = [
            [1] + bucket + Array("k\(end)a_bin\(end)x\(end)".utf8),
            [2] + bucket + Array("a_bin\(end)x\(end)k\(end)".utf8),
        ]
        #expect(entry.records.map { Array($0.readableBytesView) } == expected)
    }

    @Test func eitherRecordNamesItsEntryAndNoPartOfOneDoes() {
        for record in entry.records {
            #expect(IndexEntryKey(decoding: record) == entry)
            for length in 0 ..< record.readableBytes {
                #expect(record.getSlice(at: 0, length: length).flatMap(IndexEntryKey.init(decoding:)) == nil)
            }
        }
    }
}
