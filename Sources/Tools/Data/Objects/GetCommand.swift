// `coterie get`.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

struct GetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Read a key.",
        discussion: """
            A single value goes to a file or a pipe byte for byte; on a terminal its control characters are escaped. \
            The value of a replicated type or of a Redis collection is printed as JSON. Concurrent values are listed as siblings, with the \
            command that resolves them. Exits with 3 if the key does not exist.

            Examples:
              coterie get carts alice
              coterie get carts alice --r 1 --receipt
              coterie get carts alice --json
              coterie get photos cat > cat.jpg
              coterie get redis user:1 --type redis
              context=$(coterie get carts alice --print-context)
              coterie put carts alice eggs --context $context
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var flags: RequestFlags

    @Argument(help: "The bucket.") var bucket: String
    @Argument(help: "The key.") var key: String

    @Option(name: .long, help: ArgumentHelp("Show only the sibling with this vtag.", valueName: "vtag"))
    var vtag: String?

    @Option(
        name: .long,
        help: ArgumentHelp("Wait until the read includes every write that this context covers.", valueName: "context")
    )
    var context: String?

    @Flag(name: .long, help: "Print the context instead of the value.")
    var printContext = false

    func run() async throws {
        try await DataSession.run(cluster, flags, isWrite: false) { try await perform($0) }
    }

    private func perform(_ session: DataSession) async throws {
        let handle = session.client.bucket(bucket, type: flags.type)
        let floor = try context.map { try handle.context($0, for: key) }
        if let type = flags.givenType, try await session.client.knownLayout().bucketType(named: type)?.kind == .redis {
            return try await showRedisKey(in: handle, atLeast: floor, session.client)
        }
        var fetched: Fetched
        switch try await handle.read(key, atLeast: floor, options: flags.options) {
        case .contents(let found): fetched = found
        case .typed(let found):
            return try show(
                found.isThere ? try TypeJSON.value(found.value, of: found.type) : nil, of: found.type, found.context,
                found.receipt, MemberNames(session.client.layout))
        }
        let names = MemberNames(session.client.layout)
        if let vtag { fetched = try only(vtag, of: fetched) }
        if flags.json {
            Output.standard.line(try JSONText.of(report(fetched, names)))
        } else if printContext {
            Output.standard.line(fetched.context.text)
        } else {
            show(fetched)
        }
        if flags.receipt, !flags.json {
            let lines = DataText.receipt(fetched.receipt, isWrite: false, names: names, on: .error)
            for line in lines + ["\(Output.error.styled("context", .dim))  \(fetched.context.text)"] {
                Output.error.line(line)
            }
        }
        guard fetched.isEmpty, !printContext else { return }
        let deleted = fetched.isDeleted ? " (it was deleted)" : ""
        let hint =
            flags.json || flags.givenType != nil
            ? "" : await Namesakes.hint(bucket, key, besides: flags.type, session.client)
        throw CommandFailure(.notFound, flags.json ? "" : "not found: \(name.text)\(deleted)\(hint)")
    }

    /// A string is printed as it is, and any other value as JSON.
    private func showRedisKey(in handle: Bucket, atLeast floor: KeyContext?, _ client: CoterieClient) async throws {
        let (object, context, receipt) = try await handle.readObject(key, atLeast: floor, options: flags.options)
        let remote = RemoteKey(
            ObjectKey(type: flags.type, bucket: bucket, key: key), through: client, timeout: flags.options.timeout)
        let value = if let value = try RedisValue(lasting: object) { value } else { try await remote.read() }
        var text: ByteBuffer?
        if case .string(let bytes) = value.content { text = bytes }
        try show(
            value.family == nil ? nil : RedisJSON.shown(value)["value"], verbatim: text, of: RedisUnion.name, context,
            receipt,
            MemberNames(client.layout))
    }

    /// A key of a type with operations: its value as JSON.
    private func show(
        _ value: JSONValue?, verbatim: ByteBuffer? = nil, of type: String, _ context: KeyContext, _ receipt: Receipt,
        _ names: MemberNames
    ) throws {
        if vtag != nil {
            throw CommandFailure(.usage, "--vtag: the bucket type \(flags.type) has the type \(type), without siblings")
        }
        if flags.json {
            let report = TypedReport(
                name, datatype: type, found: value != nil, value: value, context: context.text,
                receipt: ReceiptJSON(receipt, isWrite: false, names: names))
            Output.standard.line(try JSONText.of(report))
        } else if printContext {
            Output.standard.line(context.text)
        } else if let verbatim {
            Output.standard.write(value: Array(verbatim.readableBytesView))
        } else if let value {
            Output.standard.line(value.line)
        }
        if flags.receipt, !flags.json {
            for line in DataText.receipt(receipt, isWrite: false, names: names, on: .error) { Output.error.line(line) }
        }
        if value == nil, !printContext { throw CommandFailure(.notFound, flags.json ? "" : "not found: \(name.text)") }
    }

    private var name: KeyName { KeyName(type: flags.type, bucket: bucket, key: key) }

    private func show(_ fetched: Fetched) {
        if fetched.values.count == 1, let value = fetched.values.first {
            Output.standard.write(value: Array(value.value.readableBytesView))
        } else if !fetched.isEmpty {
            let lines = DataText.siblings(
                fetched.values, vtags: fetched.vtags, context: fetched.context.text, of: name, flags: cluster.repeated,
                on: .standard)
            for line in lines { Output.standard.line(line) }
        }
    }

    private func report(_ fetched: Fetched, _ names: MemberNames) -> KeyReport {
        KeyReport(
            type: flags.type, bucket: bucket, key: key, found: !fetched.isEmpty, deleted: fetched.isDeleted,
            context: fetched.context.text,
            siblings: zip(fetched.values, fetched.vtags).map { SiblingJSON($0, vtag: $1) },
            receipt: ReceiptJSON(fetched.receipt, isWrite: false, names: names))
    }

    private func only(_ vtag: String, of fetched: Fetched) throws -> Fetched {
        guard let sibling = fetched.keeping(vtag: vtag) else {
            let known = fetched.vtags.isEmpty ? "there is none" : "there are \(fetched.vtags.joined(separator: ", "))"
            throw CommandFailure(.notFound, "not found: no sibling of \(name.text) has the vtag \(vtag); \(known)")
        }
        return sibling
    }
}

extension ClusterOptions {
    /// The flags that another command needs to find the same cluster, with a space before each.
    var repeated: String {
        (data.map { " --data \($0.shellQuoted)" } ?? "")
            + (node.map { " --node \($0.shellQuoted)" } ?? "")
    }
}
