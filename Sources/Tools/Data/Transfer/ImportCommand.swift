// `coterie import`.

import ArgumentParser
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing

struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Load a JSON Lines file, a CSV file or a running Redis.",
        discussion: """
            Each row has a key and a value, as coterie export writes them. With --key, each row is stored whole as a \
            JSON document. A row replaces what its key holds, so an import can be repeated. Bad rows are reported by \
            line, the others are written, and the exit code is then 65.

            A file may have any size. From Redis or a Redis Cluster, strings, lists, hashes, sets and sorted sets are \
            copied with their TTLs, each database into that of its number. A URL that ends with a number copies only \
            that database.

            Examples:
              coterie import carts carts.jsonl
              coterie import users users.csv --key email
              zcat carts.jsonl.gz | coterie import carts -
              coterie import --from redis://localhost:6379
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var flags: RequestFlags

    @Argument(help: "The bucket.") var bucket: String?
    @Argument(help: "The file; - is standard input.", completion: .file()) var file: String?

    @Option(name: .long, help: FileFormat.help) var format: FileFormat?

    @Option(
        name: .long,
        help: ArgumentHelp("Store each row as a JSON document, under this field or column.", valueName: "name"))
    var key: String?

    @Option(
        name: .long,
        help: ArgumentHelp("The file's encoding, such as windows-1252 (default: UTF-8).", valueName: "name"))
    var encoding: String?

    @Flag(name: .long, help: "Quotes in the file's cells are ordinary characters, as in a database's TSV.")
    var noQuotes = false

    @OptionGroup(title: "From Redis") var redis: RedisOptions

    func validate() throws {
        if redis.from == nil {
            guard let file else { throw ValidationError("Give a bucket and a file, or --from redis://HOST:PORT.") }
            if noQuotes, format ?? FileFormat(of: file) != .csv {
                throw ValidationError("--no-quotes is for CSV: give --format csv too.")
            }
        } else if bucket != nil || format != nil || key != nil || flags.givenType != nil || encoding != nil || noQuotes
        {
            throw ValidationError(
                "--from takes no bucket, file, --format, --encoding, --no-quotes, --key or --type: it fills the buckets "
                    + "that Redis clients see.")
        }
    }

    func run() async throws {
        if let bucket, let file { try await load(file, into: bucket) } else { try await copy(try redis.server()) }
    }

    private func load(_ file: String, into bucket: String) async throws {
        let input = InputFile(file, encoding: encoding)
        try await DataSession.run(cluster, flags, isWrite: true) { session in
            let target = try await TransferBucket(bucket, type: flags.type, flags, session)
            let shape = try shape(for: target.kind)
            let progress = TransferProgress(file: input.name)
            switch format ?? FileFormat(of: file) {
            case .jsonl: try await run(JSONLinesFile(input, shape), into: target, progress)
            case .csv: try await run(CSVFile(input, shape, hasQuotes: !noQuotes), into: target, progress)
            }
        }
    }

    private func shape(for kind: TypeKind) throws -> RowShape {
        guard kind.holdsContents || kind == .redis || TypedChange.kinds.contains(kind) else {
            throw CommandFailure(
                .usage, "keys of the type \(kind) cannot be rebuilt from their values: use coterie backup")
        }
        guard let key else { return .record(RecordCodec(kind: kind)) }
        guard kind.holdsContents || kind == .redis else {
            throw CommandFailure(.usage, "--key stores documents, which keys of the type \(kind) cannot hold")
        }
        return .document(Documents(keyName: key, kind: kind))
    }

    private func copy(_ server: RedisServer) async throws {
        try await DataSession.run(cluster, flags, isWrite: true) { session in
            let source = try await RedisSource(server)
            let databases = source.databases
            if let beyond = databases.first(where: { redis.toDatabase ?? $0 >= RedisDatabase.count }) {
                throw CommandFailure(
                    .usage,
                    "nothing was imported: Coterie has no database \(beyond); copy one at a time, and this one with --to-database"
                )
            }
            let progress = TransferProgress()
            var names: [String] = []
            try await progress.watch {
                for number in databases {
                    let bucket = RedisDatabase.bucketName(redis.toDatabase ?? number)
                    let target = try await TransferBucket(bucket, type: RedisDatabase.typeName, flags, session)
                    try await source.scan(database: number) { scan in
                        try await Importer(target: target, progress: progress).run(&scan)
                    }
                    names.append(target.name)
                }
                try await source.checkUnchanged()
            }
            try progress.finish("imported into \(names.joined(separator: ", "))", json: flags.json, on: .standard)
        }
    }

    private func run(_ source: some RowSource, into target: TransferBucket, _ progress: TransferProgress) async throws {
        var source = source
        try await progress.watch { try await Importer(target: target, progress: progress).run(&source) }
        try progress.finish("imported into \(target.name)", json: flags.json, on: .standard)
    }
}
