// Golden transcripts: what clients type, and the answer as it is on the wire, its lines' ends left out.
//
// `> command` sends a line; `+500ms` lets time pass; `//` begins a remark; everything else is the answer.
// COTERIE_UPDATE=1 writes them anew.

import Foundation
import Testing

@testable import CoterieRESP

@Suite struct TranscriptTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Transcripts")

    /// One client gets the same answers from ordered commands and from plain writes.
    @Test(
        arguments: [
            "connection", "strings", "numbers", "keys", "lifetimes", "sets", "hashes", "sorted-sets", "sketches",
            "version-3",
            "own",
        ], [true, false])
    func theAnswersAreThese(_ name: String, isOrdered: Bool) throws {
        let file = Self.folder.appending(path: "\(name).txt")
        let expected = try String(contentsOf: file, encoding: .utf8)
        let client = try Conversation()
        if !isOrdered, name != "own" { _ = try client.say("COTERIE.OPT ORDERED off\r\n") }
        var played = ""
        for line in expected.split(separator: "\n", omittingEmptySubsequences: false) {
            if line.hasPrefix("//") { played += line + "\n" }
            if line.hasPrefix("+"), line.hasSuffix("ms"), let time = Int64(line.dropFirst().dropLast(2)) {
                client.node.pass(milliseconds: time)
                played += line + "\n"
            }
            guard line.hasPrefix("> ") else { continue }
            let answer = try client.say(line.dropFirst(2) + "\r\n")
            #expect(answer.hasSuffix("\r\n"), "\(line) was not answered")
            played += line + "\n" + answer.replacingOccurrences(of: "\r\n", with: "\n")
        }
        if isOrdered, ProcessInfo.processInfo.environment["COTERIE_UPDATE"] != nil {
            try played.write(to: file, atomically: true, encoding: .utf8)
        }
        #expect(played == expected)
    }
}
