// A request's JSON is read as `JSONDecoder` reads it, but for what that would lose or take long for.

import CoteriePrimitives
import Foundation
import NIOCore
import Testing

@testable import CoterieAPI

@Suite struct JSONReaderTests {
    @Test(arguments: [
        #"{"first":[1,-20,3.5e2,0.25,true,null],"the next":{},"é":[[],false]}"#, #" ["\"\\\u00e9\n","}", "x" ] "#,
        "-9223372036854775808", "\u{feff}[0,\t10,]\r\n",
    ])
    func itAgreesWithTheLibrary(sample: String) throws {
        _ = try JSONValue(parsing: ByteBuffer(string: sample))
        var draws = SeededGenerator(seed: 1)
        let signs = Array("{}[]\",:\\ \n01-+.eEx".utf8) + [0xff]
        for _ in 0 ..< 3_000 {
            var bytes = Array(sample.utf8)
            for _ in 0 ... draws.below(2) {
                let place = draws.below(bytes.count)
                bytes.replaceSubrange(
                    place ..< place + draws.below(2), with: (0 ..< draws.below(2)).map { _ in draws.pick(signs)! })
            }
            let expected = try? JSONDecoder().decode(JSONValue.self, from: Data(bytes))
            try #require(
                (try? JSONValue(parsing: ByteBuffer(bytes: bytes))) == expected,
                "\(String(decoding: bytes, as: UTF8.self))")
        }
    }

    @Test(arguments: [
        ("", "is not JSON at byte 0"), ("[1 2]", "is not JSON at byte 3"), (#"["a\"#, "is not JSON at byte 1"),
        ("[\01\0]\0", "is not JSON at byte 1"), (#"[{"a":1,"\u0061":1}]"#, #"has "a" twice in one object"#),
        (String(repeating: "[", count: 65), "has more than 64 levels"),
    ])
    func itSaysWhatIsWrong(json: String, fault: String) {
        let thrown = #expect(throws: JSONFault.self) { try JSONValue(parsing: ByteBuffer(string: json)) }
        #expect(thrown?.description == fault)
    }
}
