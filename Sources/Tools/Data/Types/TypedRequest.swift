// What the commands for keys of one replicated type have in common: which key, which flags, what is said afterwards.

import ArgumentParser
import CoterieAPI
import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieTypes
import CoterieWire
import NIOCore

/// A key of a replicated type on the command line, and the quorums of its request.
struct TypedKeyArguments: ParsableArguments {
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var flags: RequestFlags

    @Argument(help: "The bucket.") var bucket: String
    @Argument(help: "The key.") var key: String
}

/// The flags of an update.
struct UpdateFlags: ParsableArguments {
    @Flag(name: .long, help: "Show the value as it is afterwards.")
    var returnBody = false

    @OptionGroup var operation: OperationFlag
}

/// The flag of what removes.
struct SeenFlag: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp(
            "Remove what this context covers (default: the key is read first).", valueName: "context"))
    var context: String?
}

/// The flag that reads a set or a map in pages.
struct PageFlag: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp("Read one of so many shares of about equal size, such as 3/100.", valueName: "page/pages"))
    var page: String?

    var hashes: HashRanges? { page.flatMap(HashRanges.init(page:)) }

    func validate() throws {
        guard let page, hashes == nil else { return }
        throw ValidationError("--page must be \(HashRanges.pageForm), not \(page.quoted)")
    }
}

/// One request on a key of the type `T`.
struct TypedRequest<T: ReplicatedType> {
    let arguments: TypedKeyArguments
    /// The bucket type where none is given.
    let defaultType: String

    init(_ arguments: TypedKeyArguments, _ type: T.Type, bucketType: String) {
        self.arguments = arguments
        defaultType = bucketType
    }

    private var flags: RequestFlags { arguments.flags }
    var type: String { flags.givenType ?? defaultType }
    var name: KeyName { KeyName(type: type, bucket: arguments.bucket, key: arguments.key) }

    // MARK: Reading

    /// Reads the value and prints what `lines` makes of it. Ends with exit code 3 where the type has no value of nothing
    /// (`hasNothing`), or where `lines` is nil: what was asked for is not in it.
    /// - Parameter isVerbatim: the line is a stored value, which a file or a pipe gets unchanged.
    /// - Parameter names: the only elements or fields that `show` looks at. JSON has the whole value nevertheless.
    func read(
        hasNothing: Bool = false, isVerbatim: Bool = false, names: [ByteBuffer]? = nil, page: PageFlag? = nil,
        _ show: (T.Value) throws -> [String]?
    ) async throws {
        try await DataSession.run(arguments.cluster, flags, isWrite: false) { session in
            let named = flags.json ? nil : names.map(HashRanges.init(names:))
            let found = try await key(session).read(page?.hashes ?? named, options: flags.options)
            let lines = try show(found.value)
            if flags.json {
                let names = MemberNames(session.client.layout)
                let report = TypedReport(
                    name, datatype: T.name, found: found.isThere, value: try json(found.value),
                    context: found.context.text, receipt: ReceiptJSON(found.receipt, isWrite: false, names: names))
                Output.standard.line(try JSONText.of(report))
            } else if isVerbatim {
                for line in lines ?? [] { Output.standard.write(value: Array((line + "\n").utf8)) }
            } else {
                for line in lines ?? [] { Output.standard.line(line.printable) }
            }
            receipt(found.receipt, found.context.text, isWrite: false, session)
            if lines == nil || hasNothing && !found.isThere && page?.hashes == nil {
                var isThere = found.isThere
                if named != nil, !isThere { isThere = try await key(session).readCount(options: flags.options).isThere }
                throw CommandFailure(
                    .notFound, flags.json ? "" : (isThere ? "not found in " : "not found: ") + name.text)
            }
        }
    }

    /// Prints how many elements or fields there are.
    func count() async throws {
        try await DataSession.run(arguments.cluster, flags, isWrite: false) { session in
            let found = try await key(session).readCount(options: flags.options)
            let report = TypedReport(
                name, datatype: T.name, found: found.isThere, value: .integer(found.value),
                context: found.context.text,
                receipt: ReceiptJSON(found.receipt, isWrite: false, names: MemberNames(session.client.layout)))
            Output.standard.line(flags.json ? try JSONText.of(report) : "\(found.value)")
            receipt(found.receipt, found.context.text, isWrite: false, session)
        }
    }

    // MARK: Updating

    /// Performs what `body` does with the key, and says so in the words of `done`.
    func update(
        _ updating: UpdateFlags, done: String,
        _ body: (TypedKey<T>, OperationID?, RequestOptions) async throws -> TypedUpdate<T.Value>
    ) async throws {
        try await update(updating) { (try await body($0, $1, $2), done) }
    }

    /// Removes `names`, and says which of them were there where the key had to be read first.
    func remove(
        _ names: [String], _ noun: String, _ updating: UpdateFlags, _ flag: SeenFlag, _ operation: T.Operation,
        isThere: (String, T.Value) -> Bool
    ) async throws {
        try await update(updating) { key, id, options in
            let seen: (context: KeyContext, value: T.Value?) = try await look(
                flag, key, options, names: (T.self as? any HashOrdered.Type)?.names(in: operation.canonicalBytes()))
            let missing = seen.value.map { value in names.filter { !isThere($0, value) } } ?? []
            let count = names.count - missing.count
            let done = "removed \(count) \(noun)\(count == 1 ? "" : "s")"
            return (
                try await key.update(operation, seen: seen.context, id: id, options: options),
                missing.isEmpty ? done : "\(done); not there: \(missing.joined(separator: ", ").printable)"
            )
        }
    }

    private func update(
        _ updating: UpdateFlags,
        _ body: (TypedKey<T>, OperationID?, RequestOptions) async throws -> (TypedUpdate<T.Value>, done: String)
    ) async throws {
        try await DataSession.run(arguments.cluster, flags, isWrite: true) { session in
            var options = flags.options
            options.returnBody = updating.returnBody
            let (updated, done) = try await body(key(session), try updating.operation.id, options)
            if flags.json {
                let names = MemberNames(session.client.layout)
                let report = TypedReport(
                    name, datatype: T.name, updated: true, value: try updated.value.map { try json($0) },
                    minContext: updated.floor.text, operationId: updated.id?.description,
                    receipt: ReceiptJSON(updated.receipt, isWrite: true, names: names))
                Output.standard.line(try JSONText.of(report))
            } else {
                Output.standard.line("\(name.text): \(done)")
                if let value = updated.value { Output.standard.line(try json(value).line.printable) }
            }
            receipt(updated.receipt, nil, isWrite: true, session)
        }
    }

    /// What a removing command acts on: what it was told, or what a quorum has now, and then the value too.
    private func look(
        _ flag: SeenFlag, _ key: TypedKey<T>, _ options: RequestOptions, names: [ByteBuffer]? = nil
    ) async throws -> (context: KeyContext, value: T.Value?) {
        if let text = flag.context { return (try key.context(text), nil) }
        var reading = options
        reading.returnBody = false
        let read = try await key.read(names.map(HashRanges.init(names:)), options: reading)
        return (read.context, read.value)
    }

    func seen(_ flag: SeenFlag, _ key: TypedKey<T>, _ options: RequestOptions) async throws -> KeyContext {
        try await look(flag, key, options).context
    }

    private func key(_ session: DataSession) -> TypedKey<T> {
        session.client.bucket(arguments.bucket, type: type).key(arguments.key, T.self)
    }

    private func json(_ value: T.Value) throws -> JSONValue {
        try TypeJSON.value(value.canonicalBytes(), of: T.name)
    }

    private func receipt(_ receipt: Receipt, _ context: String?, isWrite: Bool, _ session: DataSession) {
        guard flags.receipt, !flags.json else { return }
        let names = MemberNames(session.client.layout)
        let lines = DataText.receipt(receipt, isWrite: isWrite, names: names, on: .error)
        for line in lines + (context.map { ["\(Output.error.styled("context", .dim))  \($0)"] } ?? []) {
            Output.error.line(line)
        }
    }
}

/// A key of a replicated type after a read or an update, as JSON.
struct TypedReport: Encodable {
    let type: String
    let bucket: String
    let key: String
    let datatype: String
    /// Of a read: whether anything is live.
    let found: Bool?
    /// Of an update: it was acknowledged.
    let updated: Bool?
    let value: JSONValue?
    /// Of a read: what was seen.
    let context: String?
    /// Of an update: what a read must have seen to show it (`coterie get --context`).
    let minContext: String?
    let operationId: String?
    let receipt: ReceiptJSON

    init(
        _ name: KeyName, datatype: String, found: Bool? = nil, updated: Bool? = nil, value: JSONValue?,
        context: String? = nil, minContext: String? = nil, operationId: String? = nil, receipt: ReceiptJSON
    ) {
        type = name.type
        bucket = name.bucket
        key = name.key
        self.datatype = datatype
        self.found = found
        self.updated = updated
        self.value = value
        self.context = context
        self.minContext = minContext
        self.operationId = operationId
        self.receipt = receipt
    }
}

extension ByteBuffer {
    /// Text as it is; other bytes as base64 in the form of JSON.
    var shownText: String { String(validating: readableBytesView, as: UTF8.self) ?? JSONValue(bytes: self).line }

    /// As one line of a list: text with control characters is a JSON string.
    var shownLine: String {
        let text = shownText
        return text.hasControls ? text.quoted : text
    }
}
