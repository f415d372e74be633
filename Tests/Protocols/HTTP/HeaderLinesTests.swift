// An answer's headers in their bytes, against the library's list of fields.

import CoterieCausality
import CoteriePrimitives
import Foundation
import HTTPTypes
import NIOCore
import Testing

@testable import CoterieHTTP

extension HTTPDate {
    static func format(_ time: WallTime) -> String { String(atMost: mostBytes) { write(time, to: &$0) } }
}

struct HeaderLinesTests {
    @Test(arguments: 0 ..< UInt64(100)) func linesBehaveAsFields(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let names = ["Vary", "vARY", "Link", "X-A", "X-B", String(repeating: "n", count: 68)].compactMap {
            HTTPField.Name($0)
        }
        let values = ["", "a", " b\t", "Link: c", "d\r\nVary: e", "é\u{0}ü"]
        var (lines, fields) = (HeaderLines(), [HTTPField]())
        for _ in 0 ..< 20 {
            let field = HTTPField(name: names[random.below(names.count)], value: values[random.below(values.count)])
            let first = fields.firstIndex { $0.name == field.name } ?? fields.count
            switch random.below(4) {
            case 0:
                lines[field.name] = nil
                fields.removeAll { $0.name == field.name }
            case 1:
                lines[field.name] = field.value
                fields.removeAll { $0.name == field.name }
                fields.insert(field, at: first)
            default:
                lines.add(field)
                fields.append(field)
            }
            try #require(String(buffer: lines.bytes) == fields.map { "\r\n\($0.name.rawName): \($0.value)" }.joined())
            #expect(lines.count == fields.count)
            for name in names { #expect(lines[name] == HTTPFields(fields)[name]) }
        }
    }

    @Test func aValueCannotBeginAnotherLine() {
        var lines = HeaderLines()
        lines.add(.link, "a\r\nVary: b")
        lines[.location] = "c\nd"
        #expect(String(buffer: lines.bytes) == "\r\nLink: a  Vary: b\r\nLocation: c d")
    }

    @Test(arguments: 0 ..< 40) func base64IsFoundations(count: Int) throws {
        var random = SeededGenerator(seed: UInt64(count))
        let bytes = (0 ..< count).map { _ in UInt8(random.below(256)) }
        let text = String(atMost: ByteWriter.size(ofBase64: count)) { $0.base64(ByteBuffer(bytes: bytes), .standard) }
        #expect(text == Data(bytes).base64EncodedString())
        #expect(try Array(buffer: Base64URL.decode(Base64URL.encode(ByteBuffer(bytes: bytes)))) == bytes)
    }
}
