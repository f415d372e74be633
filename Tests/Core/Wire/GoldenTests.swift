// Bytes that must never change.
//
// Each line of golden.txt: sample name, kind, the frame in hexadecimal, the body in protoc's text form (for SchemaTests).
// What stands there has been on wires: lines are added, never altered.

import CoterieTestSupport
import CoterieWire
import Foundation
import NIOCore
import Testing

struct GoldenTests {
    struct Line {
        let name: String
        let kind: String
        let hex: String
        let text: String
    }

    static let lines: [String: Line] = {
        guard let url = Bundle.module.url(forResource: "golden", withExtension: "txt"),
            let text = try? String(contentsOf: url, encoding: .utf8)
        else { return [:] }
        let lines = text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map { line in
            let parts = line.split(separator: " ", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
            return Line(name: parts[0], kind: parts[1], hex: parts[2], text: parts.count > 3 ? parts[3] : "")
        }
        return Dictionary(uniqueKeysWithValues: lines.map { ($0.name, $0) })
    }()

    @Test func everySampleHasItsBytesForEver() throws {
        #expect(Set(Samples.all.map(\.message.kind)) == Set(MessageKind.allCases), "a kind has no sample")
        for (name, message) in Samples.all {
            var bytes = ByteBuffer()
            message.encode(into: &bytes)
            guard let line = Self.lines[name] else {
                Issue.record("golden.txt lacks: \(name) \(message.kind) \(bytes.hex)")
                continue
            }
            #expect(line.kind == "\(message.kind)", "\(name)")
            #expect(line.hex == bytes.hex, "\(name)")
            #expect(try decodeOne(try #require(ByteBuffer(hex: line.hex))) == message, "\(name)")
        }
        #expect(Set(Self.lines.keys) == Set(Samples.all.map(\.name)), "golden.txt has lines without a sample")
    }

    @Test func theSchemaNamesEveryErrorCodeAndRefusal() throws {
        let folder = Repository.url("Sources/Core/Wire")
        let schema = try ["coterie.proto", "control.proto"]
            .map { try String(contentsOf: folder.appending(path: $0), encoding: .utf8) }.joined()
        for code in ErrorCode.allCases {
            let name = "ERROR_\(code.description.uppercased()) = \(code.rawValue);"
            #expect(schema.contains(name), "the schemas lack \(name)")
        }
        for number in UInt8.min ... .max {
            guard let reason = Refusal.Reason(rawValue: number) else { continue }
            let snake = "\(reason)".reduce(into: "") { $0 += $1.isUppercase ? "_\($1)" : $1.uppercased() }
            #expect(schema.contains("REASON_\(snake) = \(number);"), "the schemas lack \(snake) = \(number)")
        }
        for kind in MessageKind.allCases {
            #expect(schema.contains("// Kind \(kind.rawValue)."), "the schemas lack kind \(kind.rawValue), \(kind)")
            #expect(schema.contains("message \(Self.schemaName("\(kind)")) {"))
        }
    }

    private static func schemaName(_ kind: String) -> String {
        switch kind {
        case "refused": "Refusal"
        case "properties": "PropertiesUpdate"
        default: kind.prefix(1).uppercased() + kind.dropFirst()
        }
    }
}
