// The options with which `coterie keys` asks a secondary index.

import ArgumentParser
import CoterieAPI
import CoterieWire
import NIOCore

struct IndexFlags: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp("Find keys by this index: NAME_bin, NAME_int, $key or $bucket.", valueName: "name"))
    var index: String?

    @Option(
        name: .long, parsing: .unconditional, help: ArgumentHelp("The keys with exactly this term.", valueName: "term"))
    var term: String?

    @Option(name: .long, parsing: .unconditional, help: ArgumentHelp("The least term of a range.", valueName: "term"))
    var from: String?

    @Option(
        name: .long, parsing: .unconditional, help: ArgumentHelp("The greatest term of a range.", valueName: "term"))
    var through: String?

    @Flag(name: .long, help: "Print each key's term before it, and a tab between them.")
    var terms = false

    @Option(name: .long, help: ArgumentHelp("Print one page of at most so many keys.", valueName: "count"))
    var limit: Int?

    @Option(
        name: .long, parsing: .unconditional,
        help: ArgumentHelp("Go on behind the page that printed this.", valueName: "text"))
    var continuation: String?

    func validate() throws {
        if let limit, limit < 1 { throw ValidationError("--limit must be 1 or more, not \(limit).") }
        _ = try range()
    }

    /// Nil if no index is asked.
    func range() throws -> IndexRange? {
        guard let index else {
            guard [term, from, through, continuation].allSatisfy({ $0 == nil }), !terms, limit == nil else {
                throw ValidationError("--term, --from, --through, --terms, --limit and --continuation need --index.")
            }
            return nil
        }
        let (least, greatest) =
            switch (term, from, through) {
            case (let term?, nil, nil): (term, term)
            case (nil, let from?, let through?): (from, through)
            case (nil, nil, nil) where ByteBuffer(string: index.lowercased()) == IndexRange.bucket: ("", "")
            default: throw ValidationError("--index needs either --term, or both --from and --through.")
            }
        do throws(RiakConventions.Refusal) {
            return try RiakConventions.range(
                index: ByteBuffer(string: index), least: ByteBuffer(string: least),
                greatest: ByteBuffer(string: greatest))
        } catch {
            throw ValidationError(error.text)
        }
    }
}
