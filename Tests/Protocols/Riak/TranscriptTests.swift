// What other clients really send: frames that were recorded, sent again, and answered as the file says. Lines that begin with
// `>` are frames of the client, with `<` those of the answer, both in hexadecimal; `#` explains.
//
// COTERIE_UPDATE_TRANSCRIPTS=1 writes the answers that came into the files. PythonClient/record.py records the Python client.

import CoteriePrimitives
import Foundation
import NIOCore
import Testing

@testable import CoterieRiak

struct TranscriptTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Transcripts")

    static let names = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? [])
        .filter { $0.hasSuffix(".txt") }.sorted()

    @Test(arguments: names) func aRecordedConversationIsAnsweredAsItWas(_ name: String) throws {
        let file = Self.folder.appending(path: name)
        let text = try String(contentsOf: file, encoding: .utf8)
        let client = try Conversation()
        var lines: [String] = []
        var requests = 0
        for line in text.split(separator: "\n") where !line.hasPrefix("<") {
            lines.append(String(line))
            guard line.hasPrefix("> ") else { continue }
            requests += 1
            let frames = try client.say(try bytes(line.dropFirst(2)))
            #expect(!frames.isEmpty, "\(name): \(line)")
            // A removal names what its client had seen, in a cluster that this node knows nothing of: it is understood, and
            // refused for that reason alone.
            for frame in frames where frame.code == AnswerCode.error {
                let text = try Fields(frame.body).text(1) ?? ""
                #expect(text.hasPrefix("the replica has not yet seen all that the client saw"), "\(name): \(text)")
            }
            for frame in frames {
                lines.append("< " + hex(UInt8(frame.code)) + frame.body.readableBytesView.map(hex).joined())
            }
        }
        #expect(requests > 20)
        let answered = lines.joined(separator: "\n") + "\n"
        if ProcessInfo.processInfo.environment["COTERIE_UPDATE_TRANSCRIPTS"] != nil {
            try answered.write(to: file, atomically: true, encoding: .utf8)
        } else {
            #expect(answered == text, "\(name): COTERIE_UPDATE_TRANSCRIPTS=1 writes what came")
        }
    }

    private func hex(_ byte: UInt8) -> String { (byte < 16 ? "0" : "") + String(byte, radix: 16) }

    private func bytes(_ text: Substring) throws -> ByteBuffer {
        var (rest, out) = (text, ByteBuffer())
        while !rest.isEmpty {
            out.writeInteger(try #require(UInt8(rest.prefix(2), radix: 16)))
            rest = rest.dropFirst(2)
        }
        return out
    }
}
