// `coterie put`.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore

struct PutCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "put", abstract: "Store a value.",
        discussion: """
            With --context, the value replaces the values that the context covers. Without it, an existing value \
            stays as a sibling. The value - is read from standard input.

            With --if-absent or --if-unmodified, the put is an ordered command: of those that race, one wins, and the \
            others end with exit code 6. It needs a majority of the key's owners. Its receipt has a position, which \
            serves as a fencing token.

            Examples:
              coterie put carts alice milk
              coterie put carts alice "milk, eggs" --context AQEB…
              coterie put photos cat - --content-type image/jpeg < cat.jpg
              coterie put people ada Ada --index city_bin=London --index born_int=1815
              coterie put carts alice milk --w all --receipt
              coterie put locks report worker-1 --if-absent --receipt
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var flags: RequestFlags

    @Argument(help: "The bucket.") var bucket: String
    @Argument(help: "The key.") var key: String
    @Argument(help: "The value; - reads it from standard input.") var value: String

    @Option(name: .long, help: ArgumentHelp("Replace the values that this context covers.", valueName: "context"))
    var context: String?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The media type (default: text/plain; application/octet-stream for bytes).", valueName: "type"))
    var contentType: String?

    @Option(
        name: .customLong("index"),
        help: ArgumentHelp(
            "A term in a secondary index, whose name ends in _bin or _int. May be repeated.", valueName: "name=term"))
    var indexes: [String] = []

    @Flag(name: .long, help: "Show the values as they are afterwards.")
    var returnBody = false

    @OptionGroup var operation: OperationFlag

    @Flag(name: .long, help: "Store only if the key has no value.")
    var ifAbsent = false

    @Option(
        name: .long,
        help: ArgumentHelp("Store only if the key still has exactly this context.", valueName: "context"))
    var ifUnmodified: String?

    func validate() throws {
        if ifAbsent, ifUnmodified != nil {
            throw ValidationError("--if-absent and --if-unmodified exclude each other.")
        }
        _ = try terms()
    }

    func run() async throws {
        var content = try content()
        content.indexes = try terms()
        try await DataSession.run(cluster, flags, isWrite: true) { try await perform($0, content) }
    }

    private func perform(_ session: DataSession, _ content: Content) async throws {
        let handle = session.client.bucket(bucket, type: flags.type)
        var options = flags.options
        options.returnBody = returnBody
        let condition: Condition? =
            if ifAbsent { .absent } else {
                try ifUnmodified.map { .unchanged(since: try handle.context($0, for: key)) }
            }
        let stored = try await handle.put(
            key, content, context: try context.map { try handle.context($0, for: key) }, condition: condition,
            id: try operation.id, options: options)
        try WriteOutput(
            name: KeyName(type: flags.type, bucket: bucket, key: key), flags: flags, cluster: cluster,
            names: MemberNames(session.client.layout)
        ).show(stored, verb: "stored")
    }

    private func terms() throws -> [NamedValue] {
        let terms = try indexes.map { text in
            guard let sign = text.utf8.firstIndex(of: UInt8(ascii: "=")) else {
                throw ValidationError("--index takes NAME=TERM, as in city_bin=London, not '\(text.printable)'.")
            }
            return NamedValue(String(text[..<sign]), String(text[text.utf8.index(after: sign)...]))
        }
        do throws(RiakConventions.Refusal) {
            return try RiakConventions.indexes(terms)
        } catch {
            throw ValidationError(error.text)
        }
    }

    private func content() throws -> Content {
        guard value == "-" else {
            return Content(ByteBuffer(string: value), contentType: contentType ?? String.contentType)
        }
        let limit = Limits.widest.maxValueBytes
        var bytes = ByteBuffer()
        while let chunk = try FileHandle.standardInput.read(upToCount: 1 << 20), !chunk.isEmpty {
            bytes.writeBytes(chunk)
            guard bytes.readableBytes <= limit else {
                throw CommandFailure(.usage, "the value on standard input is larger than \(limit) bytes")
            }
        }
        let isText = String(validating: bytes.readableBytesView, as: UTF8.self) != nil
        return Content(bytes, contentType: contentType ?? (isText ? String.contentType : Content.defaultContentType))
    }
}
